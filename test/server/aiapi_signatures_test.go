package server_test

import (
	"encoding/json"
	"testing"

	"kith.example/internal/demo/fakemodel"
)

func TestAITools_ReturnThoughtSignatures(t *testing.T) {
	t.Parallel()
	w := newAIFixture(t, &fakemodel.Server{Gemini: true})
	w.grant(`"scope":"CONVERSATION","conversation_id":%s`, w.createHarbourTribe())
	w.chat("search_messages ferry", `"kith_tools":["search_messages"]`).Want(t, 200, `"finish_reason":"stop"`)

	const tools = `"tools":[{"type":"function","function":{"name":"weather"}},{"type":"function","function":{"name":"clock"}}]`
	w.chat("weather and clock", tools, `"stream":true`).Want(t, 200, `"extra_content":{"google":{"thought_signature":"`)
	var first struct {
		Choices []struct{ Message json.RawMessage }
	}
	must(t, json.Unmarshal([]byte(w.chat("weather and clock", tools).Text), &first))
	w.Post(t, "chat/completions", `{"model":"sage",`+tools+`,"messages":[{"role":"user","content":"weather and clock"},`+string(first.Choices[0].Message)+`,
		{"role":"tool","tool_call_id":"call_2_0","content":"rain"},{"role":"tool","tool_call_id":"call_2_1","content":"noon"}]}`, w.ann...).
		Want(t, 200, `"finish_reason":"stop"`)
}
