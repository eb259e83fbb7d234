package llm_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"kith.example/internal/llm"
)

func deltaEvent(delta string) string { return `data: {"choices":[{"delta":` + delta + "}]}\n\n" }

func TestChat_DropsLeadingReasoningAtAnyChunkSize(t *testing.T) {
	// The server streams the question back, in chunks of max_tokens bytes.
	c := connect(t, scripted(func(w http.ResponseWriter, r *http.Request) {
		var req llm.Request
		if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
			t.Error(err)
		}
		events := ""
		for rest := req.Messages[0].Content; rest != ""; {
			n := min(req.MaxTokens, len(rest))
			events = events + piece(strings.ReplaceAll(rest[:n], "\n", `\n`))
			rest = rest[n:]
		}
		streams(events+done)(w, r)
	}), llm.Limits{Bytes: 40})
	cases := map[string]string{
		"<think>Check the table.</think>\n\nHigh tide is at six.": "High tide is at six.",
		"\n <think>\n\n</think>\n\n六点":                            "六点",
		"<think>a < b </th </thought> 潮</think>Six":               "Six",
		"<think>a</think>\n<think>b</think> Six":                  "Six",
		"<think>a</think>Write <think>b</think>.":                 "Write <think>b</think>.",
		"<think>a</think><":                                       "<",
		"<thinking>a</thinking>Six":                               "Six",
		"[THINK]a[/THINK][1] Six":                                 "[1] Six",
		"<|START_THINKING|>a<|END_THINKING|>Six":                  "Six",
		"<|channel|>analysis<|message|>a<|end|><|start|>assistant<|channel|>final<|message|>Six": "Six",
		"◁think▷a◁/think▷Six": "Six",
	}
	for _, unchanged := range []string{"Write <think>a</think>.", "<thinker>", "<th", "  indented", "\n", "Close it with </think>"} {
		cases[unchanged] = unchanged
	}
	for content, want := range cases {
		req := question(content)
		for req.MaxTokens = 1; req.MaxTokens <= len(content); req.MaxTokens++ {
			if got, _, err := chat(t, c, req); got != want || err != nil {
				t.Errorf("%q in chunks of %d bytes: got %q, %v, want %q", content, req.MaxTokens, got, err, want)
			}
		}
	}
}

func TestChat_ReasoningFormats(t *testing.T) {
	const thinking, text = `{"type":"thinking","thinking":[{"type":"text","text":"Hm."}]}`, `{"type":"text","text":"High tide"}`
	parts := func(list string) string { return deltaEvent(`{"content":[` + list + `]}`) }
	whole := func(content string) http.HandlerFunc {
		return answers(200, "application/json", `{"choices":[{"message":{"content":`+content+`}}]}`)
	}
	for _, c := range []struct {
		name   string
		server http.HandlerFunc
		text   string
		err    error
	}{
		{"parts", streams(parts(thinking) + parts("") + parts(text) + piece(".") + done), "High tide.", nil},
		{"other parts", streams(parts(`{"type":"reasoning","text":"Hm."},{"type":"reference","reference_ids":[1]},`+text) + done), "High tide", nil},
		{"unstreamed parts", whole("[" + thinking + "," + text + "]"), "High tide", nil},
		{"unstreamed block", whole(`"\u003cthink\u003eHm.<\/think>High tide"`), "High tide", nil},
		{"structured field", streams(deltaEvent(`{"reasoning":{"text":"Hm."}}`) + piece("High tide") + done), "High tide", nil},
		{"token limit inside a block", streams(piece("<think>Hm.") + strings.Replace(finished, "stop", "length", 1)), "", nil},
		{"no answer", streams(piece("<think>Hm.") + finished), "", &llm.ProviderError{Status: 200}},
		{"endless block", streams(piece("<think>"), piece("Hm.")), "", llm.ErrTooLarge},
		{"endless parts", streams("", parts(thinking)), "", llm.ErrTooLarge},
		{"endless details", streams("", deltaEvent(`{"reasoning_details":[{"summary":"Hm."}]}`)), "", llm.ErrTooLarge},
		{"endless whitespace", streams("", piece(" ")), "", llm.ErrTooLarge},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, _, err := chat(t, connect(t, scripted(c.server), llm.Limits{Bytes: 100}), question("When?"))
			sameError(t, err, c.err)
			if got != c.text {
				t.Errorf("text = %q, want %q", got, c.text)
			}
		})
	}
}

func TestChat_FirstTokenHasItsOwnTimeout(t *testing.T) {
	const short = 10 * time.Millisecond
	for name, start := range map[string]string{
		"no header": "", "comments": ": keep-alive\n\n", "role": deltaEvent(`{"role":"assistant","content":""}`),
		"whitespace": piece(`\n`), "reasoning": piece("<think>Hm.</think>"),
	} {
		t.Run(name, func(t *testing.T) {
			answerAfter := func(delay time.Duration, l llm.Limits) (string, llm.Result, error) {
				return chat(t, connect(t, scripted(func(w http.ResponseWriter, r *http.Request) {
					if start != "" {
						streams(start)(w, r)
					}
					select {
					case <-time.After(delay):
						streams(`data: {"choices":[{"delta":{"content":"Six"},"finish_reason":"stop"}]}`+"\n\n")(w, r)
					case <-r.Context().Done():
					}
				}), l), question("When?"))
			}
			if got, _, err := answerAfter(5*short, llm.Limits{Silence: short}); strings.TrimSpace(got) != "Six" || err != nil {
				t.Errorf("got %q, %v, want the answer", got, err)
			}
			_, _, err := answerAfter(20*time.Second, llm.Limits{FirstToken: short})
			sameError(t, err, llm.ErrSilent)
		})
	}
}
