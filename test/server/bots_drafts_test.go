package server_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"kith.example/internal/cli"
)

func TestBotsDrafts_StopReachesBot(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	bot := s.createBot(t, cli.BotCreateCmd{Username: "poet_bot"})
	conversation, chat := bot.startChat("cat")
	bot.call("sendMessageDraft", `{"chat_id":%d,"draft_id":7,"text":"Roses","can_stop":true}`, chat)
	var open struct{ Answers []struct{ Question uint64 } }
	s.MustCall(t, "cat", "Assistants.OpenAnswers", fmt.Sprintf(`{"conversation_id":%s}`, conversation), &open)
	if len(open.Answers) != 1 {
		t.Fatalf("open answers = %+v, want the draft", open.Answers)
	}
	s.MustCall(t, "cat", "Assistants.Stop", fmt.Sprintf(`{"conversation_id":%s,"question":%d}`, conversation, open.Answers[0].Question), new(json.RawMessage))
	s.AwaitSettled()
	wantContains(t, "updates", bot.call("getUpdates", `{}`).Text, `"stopped_message_generation"`, `"draft_id":7`, fmt.Sprintf(`"id":%d`, chat))
}
