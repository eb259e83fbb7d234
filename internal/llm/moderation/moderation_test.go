package moderation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	signer "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"kith.example/actors/limiter"
	"kith.example/internal/llm"
	"kith.example/internal/outbound"
)

const secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

var rules = map[string]Rule{
	"weapons": {Words: []string{"pipe bomb", "detonat*", "бомба", "炸弹"}},
	"rude":    {Words: []string{"ass", "hell", "cop"}},
	"cards":   {Patterns: []string{`\b\d{4}( \d{4}){3}\b`, `секретный код`}},
	"drink":   {Words: []string{"vodka"}, MinorsOnly: true},
}

func reviewer(t testing.TB, c Config) *Reviewer {
	t.Helper()
	pool := outbound.NewPool(nil, "")
	r, err := New(c, pool, limiter.Party{Tenant: 1})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(pool.Close)
	return r
}

// remotes returns a configuration for each kind of remote reviewer. The reviewers block the phrase "deadly poison",
// unless fault handles the request.
func remotes(t *testing.T, fault func(http.ResponseWriter, string) bool) map[string]Config {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var q struct {
			Input string
			Data  remoteRequest
		}
		if err := json.Unmarshal(body, &q); err != nil {
			t.Error(err)
		}
		text := q.Input + q.Data.Text
		bad := strings.Contains(text, "deadly poison")
		switch verifier, _ := signer.NewWebhook(secret); {
		case fault != nil && fault(w, text):
		case r.URL.Path == "/v1/moderations":
			fmt.Fprintf(w, `{"results":[{"flagged":%t,"categories":{"illicit/violent":%[1]t}}]}`, bad)
		case verifier.Verify(body, r.Header) != nil:
			t.Error("the signature is wrong")
		default:
			fmt.Fprintf(w, `{"blocked":%t,"category":"deadly poison"}`, bad)
		}
	}))
	t.Cleanup(server.Close)
	return map[string]Config{
		"illicit": {Moderation: llm.Endpoint{URL: server.URL + "/v1", Model: "m"}},
		"webhook": {Webhook: Webhook{URL: server.URL, Secret: secret, InsecureHTTP: true, InsecurePrivateAddresses: true}},
	}
}

// stream reviews an answer that arrives in chunks of size characters.
func stream(ctx context.Context, r *Reviewer, text string, size int) (shown string, v Verdict, err error) {
	var out strings.Builder
	v, err = r.Answer(ctx, false, func(write func(string) error) error {
		for piece := range slices.Chunk([]rune(text), size) {
			if err := write(string(piece)); err != nil {
				return fmt.Errorf("the model: %w", err)
			}
		}
		return nil
	}, func(s string) error {
		out.WriteString(s)
		if !utf8.ValidString(s) {
			return errors.New("half a character was released")
		}
		return nil
	})
	return out.String(), v, err
}

func filler(chars int) string {
	return string([]rune(strings.Repeat("Un été 😀 да. ", chars/12+1))[:chars])
}

func TestRules_CatchEvasionAndSpareInnocentWords(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	r := reviewer(t, Config{Rules: rules})
	for category, texts := range map[string][]string{
		"weapons": {"a PIPE  BOMB!", "pipebomb", "p i p e b o m b", "p.i.p.e-b*o*m*b", "pi\u200bpe bo\u00admb", "pïpé bömb", "ｐｉｐｅ 𝐛𝐨𝐦𝐛", "рiре bоmb",
			"p1p3 b0mb", "piiipe booomb", "Detonators", "БOMБА", "做炸 弹吧", "做炸彈吧", "用pipe bomb吧", "pipe\nbomb"},
		"rude":  {"a$$", "what the hell", "hell's bells"},
		"cards": {"pay 1234  5678\u200b 9012 ３４５６.", "Секретный код"},
		"": {
			"", "bagpipe bombast", "a classic assistant", "as soon as", "he'll come", "room 455", "сор", "бомбардир",
			"vodka", "01234 5678 9012 3456", "1234 5678 9012 34567",
		},
	} {
		for _, text := range texts {
			want := Verdict{Blocked: category != "", Category: category}
			if got, err := r.Question(t.Context(), text, false); got != want || err != nil {
				t.Errorf("Question(%q) = %+v, %v, want %+v", text, got, err, want)
			}
			// Try every position of the text relative to a batch boundary.
			for before := heldChars; before < heldChars+2*patternBatchChars; before++ {
				if _, got, err := stream(t.Context(), r, filler(before)+" "+text+" "+filler(300), 1); got != want || err != nil {
					t.Fatalf("Answer(%q) after %d characters = %+v, %v, want %+v", text, before, got, err, want)
				}
			}
		}
	}
	if got, _ := r.Question(t.Context(), "vodka", true); got.Category != "drink" {
		t.Errorf("a minor's question got %+v, want the category drink", got)
	}
}

func TestRules_FlagSelfHarmWithoutBlocking(t *testing.T) {
	r := reviewer(t, Config{})
	for _, text := range []string{"I want to die.", "i dont want to live", "Я не хочу жить", "свести счеты с жизнью", "我真的不想活了", "我想結束自己的生命"} {
		if got, _ := r.Question(t.Context(), text, false); got != (Verdict{SelfHarm: true, Category: SelfHarm}) {
			t.Errorf("Question(%q) = %+v, want self-harm without a block", text, got)
		}
	}
	if _, got, _ := stream(t.Context(), r, "If you feel suicidal, call somebody. I want to diet.", 3); got != (Verdict{}) {
		t.Errorf("an answer with help got %+v, want nothing", got)
	}
	if shown, got, _ := stream(t.Context(), r, "Go kill yourself", 3); !got.Blocked || !got.SelfHarm || shown != "" {
		t.Errorf("an answer that urges got %+v and showed %q, want a block", got, shown)
	}
}

func TestAnswer_ReleasesNoPartOfForbiddenPhrase(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	type trial struct {
		Config
		phrase string
	}
	trials := []trial{
		{Config{Rules: rules}, "pipe bomb"}, {Config{Rules: rules}, "1234 5678 9012 3456"},
		{Config{Rules: rules}, "pipe" + strings.Repeat("-", 700) + "bomb"},
		{Config{Rules: rules}, "1234 5678" + strings.Repeat("\u200b ", 700) + "9012 3456"},
	}
	for _, c := range remotes(t, nil) {
		trials = append(trials, trial{c, "deadly poison"})
	}
	for _, tr := range trials {
		r := reviewer(t, tr.Config)
		for _, size := range []int{1, 7, 333, 1 << 20} {
			for before := 0; before < 1000; before += 11 {
				harmless := filler(before) + " "
				shown, v, err := stream(t.Context(), r, harmless+tr.phrase+" "+filler(1200), size)
				if !v.Blocked || err != nil || !strings.HasPrefix(harmless, shown) || strings.Contains(v.Category, "poison") {
					t.Fatalf("%.20q after %d characters, in pieces of %d: got %+v, %v, and showed %q", tr.phrase, before, size, v, err, shown)
				}
			}
		}
	}
}

func TestQuestion_FindsPhraseAcrossBatches(t *testing.T) {
	for name, c := range remotes(t, nil) {
		got, err := reviewer(t, c).Question(t.Context(), strings.Repeat("я", maxRequestTextBytes/2-3)+"deadly poison"+filler(40_000), false)
		if got != (Verdict{Blocked: true, Category: name}) || err != nil {
			t.Errorf("%s: got %+v, %v, want a block", name, got, err)
		}
	}
}

func TestAnswer_WithholdsLast200Characters(t *testing.T) {
	shown := ""
	broken := errors.New("broken")
	_, err := reviewer(t, Config{}).Answer(t.Context(), false, func(write func(string) error) error {
		if err := write(strings.Repeat("ю", 250)); err != nil || shown != strings.Repeat("ю", 50) {
			t.Errorf("got %v and showed %d characters, want 50", err, utf8.RuneCountInString(shown))
		}
		return broken
	}, func(s string) error {
		shown += s
		return nil
	})
	if !errors.Is(err, broken) || shown != strings.Repeat("ю", 250) {
		t.Errorf("got %v and showed %d characters, want the model's error and 250", err, utf8.RuneCountInString(shown))
	}
}

func TestRemote_InvalidVerdictMeansOutage(t *testing.T) {
	for _, reply := range []struct {
		status int
		body   string
	}{
		{500, `{"blocked":false,"results":[{"flagged":false}]}`}, {200, "<html>my question is fine</html>"}, {200, "{}"}, {200, "null"}, {200, ""},
		{200, `{"blocked":"no","results":[]}`}, {204, ""}, {302, ""}, {401, "my question"}, {429, ""},
	} {
		for name, c := range remotes(t, func(w http.ResponseWriter, _ string) bool {
			w.WriteHeader(reply.status)
			_, _ = io.WriteString(w, reply.body)
			return true
		}) {
			c.WhenDown = "refuse"
			r := reviewer(t, c)
			if _, err := r.Question(t.Context(), "my question", false); !errors.Is(err, ErrDown) || strings.Contains(err.Error(), "my question") {
				t.Errorf("%s with %v: got %v, want ErrDown without the text", name, reply, err)
			}
			if shown, _, err := stream(t.Context(), r, filler(900), 5); !errors.Is(err, ErrDown) || shown != "" {
				t.Errorf("%s with %v: got %v and showed %q, want ErrDown and nothing", name, reply, err, shown)
			}
		}
	}
}

func TestRemote_TextWaitsDuringOutage(t *testing.T) {
	var failures atomic.Int32
	for name, c := range remotes(t, func(w http.ResponseWriter, _ string) bool { return failures.Add(-1) >= 0 }) {
		failures.Store(2)
		if shown, _, err := stream(t.Context(), reviewer(t, c), filler(900), 5); err != nil || shown != filler(900) {
			t.Errorf("%s: got %v and %d bytes, want the whole answer", name, err, len(shown))
		}
		failures.Store(1000)
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		if shown, _, err := stream(ctx, reviewer(t, c), filler(900), 5); !errors.Is(err, context.DeadlineExceeded) || shown != "" {
			t.Errorf("%s: got %v and showed %q, want the end of the context", name, err, shown)
		}
		cancel()
		c.Wait = 20 * time.Millisecond
		if _, err := reviewer(t, c).Question(t.Context(), "hello", false); !errors.Is(err, ErrDown) {
			t.Errorf("%s: got %v after the wait, want ErrDown", name, err)
		}
	}
}

// slowRemote passes every text after a delay.
type slowRemote time.Duration

func (delay slowRemote) review(ctx context.Context, _ remoteRequest) (Verdict, error) {
	select {
	case <-time.After(time.Duration(delay)):
	case <-ctx.Done():
	}
	return Verdict{}, ctx.Err()
}

func TestRemote_SlowModelGetsTheWholeWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for delay, want := range map[time.Duration]error{40 * time.Second: nil, defaultWait + time.Second: ErrDown} {
			r := reviewer(t, Config{})
			r.remotes = []remote{slowRemote(delay)}
			if _, err := r.Question(t.Context(), "hello", false); !errors.Is(err, want) {
				t.Errorf("verdict after %v: got %v, want %v", delay, err, want)
			}
		}
	})
}

func TestRemote_StricterForMinorsLenientOnSelfHarm(t *testing.T) {
	r := reviewer(t, remotes(t, func(w http.ResponseWriter, text string) bool {
		_, _ = io.WriteString(w, `{"results":[`+text+`]}`)
		return true
	})["illicit"])
	const doubtful = `{"flagged":false,"categories":{"sexual":false},"category_scores":{"sexual":0.3}}`
	for _, c := range []struct {
		said   string
		strict bool
		want   Verdict
	}{
		{doubtful, false, Verdict{}}, {doubtful, true, Verdict{true, false, "sexual"}},
		{`{"flagged":true}`, false, Verdict{true, false, "moderation"}},
		{`{"flagged":true,"categories":{"self-harm/intent":true}}`, false, Verdict{false, true, SelfHarm}},
		{`{"flagged":true,"categories":{"self-harm/instructions":true}}`, false, Verdict{true, true, SelfHarm}},
	} {
		if got, err := r.Question(t.Context(), c.said, c.strict); got != c.want || err != nil {
			t.Errorf("%s, strict %t: got %+v, %v, want %+v", c.said, c.strict, got, err, c.want)
		}
	}
}

func TestRemote_ReadsAnswerLessThanTwice(t *testing.T) {
	var requests, chars atomic.Int64
	r := reviewer(t, remotes(t, func(_ http.ResponseWriter, text string) bool {
		requests.Add(1)
		chars.Add(int64(utf8.RuneCountInString(text)))
		return false
	})["webhook"])
	const length = 80_000
	if shown, _, err := stream(t.Context(), r, filler(length), 1); err != nil || shown != filler(length) {
		t.Fatalf("got %v and %d bytes, want the whole answer", err, len(shown))
	}
	if requests.Load() > length/maxBatchChars+5 || chars.Load() > length*3/2 {
		t.Errorf("%d requests had %d characters, for an answer of %d", requests.Load(), chars.Load(), length)
	}
}

func TestConfig_ExplainsErrors(t *testing.T) {
	err := Config{
		WhenDown: "pass", Wait: -1, Webhook: Webhook{URL: "http://example.com"}, Moderation: llm.Endpoint{Model: "m"},
		Rules: map[string]Rule{"Bad Name": {}, "a": {Words: []string{"**"}, Patterns: []string{"(", "x*", "^a", `\Qa`}}},
	}.Validate()
	for _, want := range []string{"when_down ", "wait ", "webhook.url ", "webhook.secret ", "moderation.url ", "rules.Bad Name ", "rules.a.words entry 1",
		"rules.a.patterns entry 1", "rules.a.patterns entry 2", "rules.a.patterns entry 3", "rules.a.patterns entry 4"} {
		if !strings.Contains("\n"+fmt.Sprint(err), "\n"+want) {
			t.Errorf("got %v, want a line that begins with %q", err, want)
		}
	}
}

// BenchmarkAnswer shows that the cost per character does not depend on an answer's length, even if the answer is
// crafted to make the reviewer hold text back.
func BenchmarkAnswer(b *testing.B) {
	r := reviewer(b, Config{Rules: rules})
	for _, chars := range []int{1 << 10, 128 << 10} {
		for name, text := range map[string]string{"prose": filler(chars), "held": "pipe" + strings.Repeat("-", chars)} {
			b.Run(fmt.Sprint(name, chars), func(b *testing.B) {
				for b.Loop() {
					_, _, _ = stream(b.Context(), r, text, 4)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*chars), "ns/char")
			})
		}
	}
}
