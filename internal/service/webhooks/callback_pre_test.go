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
		`{"valid":true,"payload":{"bodies":[{"msg":"*"}]}}`:                   `rewritten * 0 {"a":1}`,
		`{"valid":true,"payload":{"ext":{"a":2}}}`:                            `rewritten darn 1 {"a":2}`,
		`{"valid":false}`:                        "refused",
		`{"valid":false,"code":403,"payload":1}`: "refused 403",
		`{"valid":true,"payload":"*"}`:           "refused",
		`{"valid":"false"}`:                      "failed",
		`{}`:                                     "failed",
		``:                                       "failed",
	} {
		v, err := parseCallbackVerdict([]byte(answer), original, payload.Of(original, ""))
		got := strings.TrimSpace(v.result() + " " + v.code)
		if text := v.content.GetText(); text != nil {
			got += fmt.Sprintf(" %s %d %s", text.Text, len(text.Entities), v.content.Ext)
		}
		if err != nil {
			got = "failed"
		}
		if got != want {
			t.Errorf("%s: got %q, want %q", answer, got, want)
		}
	}
}
