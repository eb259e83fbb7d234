package webhooks

import (
	"fmt"
	"strings"
	"testing"

	"kith.example/actors/pb"
	"kith.example/internal/service/easemob/payload"
)

func TestCallbackVerdict_Parse(t *testing.T) {
	original := pb.TextContent("darn", &pb.TextEntity{Type: "bold", Length: 4})
	original.Ext = `{"a":1}`
	for answer, want := range map[string]string{
		`{"valid":true,"code":"ignored","payload":null}`:                      "accepted",
		`{"valid":true,"payload":{"bodies":[{"msg":"darn"}],"ext":{"a": 1}}}`: "accepted",
		`{"valid":true,"payload":{"bodies":[{"msg":"*"}]}}`:                   `rewritten text.text *`,
		`{"valid":true,"payload":{"ext":{"a":2}}}`:                            `rewritten ext {"a":2}`,
		`{"valid":false}`:                        "refused",
		`{"valid":false,"code":403,"payload":1}`: "refused 403",
		`{"valid":true,"payload":"*"}`:           "refused",
		`{"valid":true,"payload":{"bod`:          "refused",
		`{"payload":{"bodies":[]}}`:              "refused",
		`{"valid":"false"}`:                      "failed",
		`{}`:                                     "failed",
		``:                                       "failed",
	} {
		var body checkAnswer
		body.read(strings.NewReader(answer))
		v, err := parseCallbackVerdict(&body, original, payload.Of(original, ""))
		got := strings.TrimSpace(v.result() + " " + v.code)
		for _, text := range v.texts {
			got += fmt.Sprintf(" %s %s", text.Field, text.Text)
		}
		if err != nil {
			got = "failed"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", answer, got, want)
		}
	}
}
