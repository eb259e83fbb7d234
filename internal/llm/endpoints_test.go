package llm_test

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/internal/demo/fakemodel"
	"kith.example/internal/llm"
)

func TestClient_EmbedsModeratesAndTranscribes(t *testing.T) {
	s := fakemodel.New()
	c := connect(t, s, llm.Limits{})
	e, err := c.Embed(t.Context(), llm.EmbedRequest{Model: "other", Texts: []string{"red boat", "green tea", "boat, red"}, Dimensions: 16})
	if err != nil || len(e.Vectors[1]) != 16 || e.Tokens != 6 || !slices.Equal(e.Vectors[0], e.Vectors[2]) || slices.Equal(e.Vectors[0], e.Vectors[1]) {
		t.Errorf("embeddings = %v, %v, want the first and the last alike", e, err)
	}
	for text, want := range map[string]bool{"hello": false, "flag:violence": true} {
		m, err := c.Moderate(t.Context(), llm.ModerateRequest{Text: text})
		if err != nil || m.Flagged != want || m.Categories["violence"] != want || m.Categories["hate"] {
			t.Errorf("verdict on %q = %v, %v, want flagged: %v", text, m, err, want)
		}
	}
	text, err := c.Transcribe(t.Context(), llm.Audio{Data: make([]byte, 70_000), Name: "voice.ogg", Type: "audio/ogg", Language: "ru"})
	if err != nil || !strings.Contains(text, "70000 bytes") {
		t.Errorf("transcript = %q, %v, want one of 70000 bytes", text, err)
	}
	for i, want := range map[int]string{0: `"model":"other"`, 1: `"model":"m"`, 3: "voice.ogg\"\r\nContent-Type: audio/ogg"} {
		if got := s.Requests()[i].String(); !strings.Contains(got, want) {
			t.Errorf("request %d = %.700q, want %q in it", i, got, want)
		}
	}
}

func TestClient_RejectsIncompleteResponse(t *testing.T) {
	malformed := &llm.ProviderError{Status: 200}
	for name, c := range map[string]struct {
		server http.HandlerFunc
		err    error
	}{
		"empty":      {answers(200, "application/json", `{}`), malformed},
		"incomplete": {answers(200, "application/json", `{"results":[{}],"data":[{"index":0,"embedding":[1]}],"text":null}`), malformed},
		"twice":      {answers(200, "application/json", `{"data":[{"index":0,"embedding":[1]},{"index":0,"embedding":[1]}]}`), malformed},
		"beyond":     {answers(200, "application/json", `{"data":[{"index":0,"embedding":[1]},{"index":2,"embedding":[1]}]}`), malformed},
		"HTML":       {answers(200, "text/html", "<h1>"+secret), malformed},
		"endless":    {streams(`{"text":"`, strings.Repeat("x", 1<<16)), malformed},
		"cut":        {hangsUp(streams(`{"text":"`)), &llm.ProviderError{Status: 200, Transient: true}},
		"503":        {answers(503, "text/html", secret), &llm.ProviderError{Status: 503, Transient: true}},
	} {
		t.Run(name, func(t *testing.T) {
			client := connect(t, scripted(c.server), llm.Limits{})
			_, err := client.Embed(t.Context(), llm.EmbedRequest{Texts: []string{"a", "b"}})
			sameError(t, err, c.err)
			_, err = client.Moderate(t.Context(), llm.ModerateRequest{Text: "a"})
			sameError(t, err, c.err)
			_, err = client.Transcribe(t.Context(), llm.Audio{Data: []byte("a")})
			sameError(t, err, c.err)
		})
	}
}

func TestClient_LimitsUnstreamedResponses(t *testing.T) {
	c := connect(t, scripted(streams("{", "")), llm.Limits{FirstToken: 50 * time.Millisecond, Total: 50 * time.Millisecond})
	_, err := c.Moderate(t.Context(), llm.ModerateRequest{Text: "a"})
	sameError(t, err, llm.ErrSilent)
	_, err = c.Transcribe(t.Context(), llm.Audio{})
	sameError(t, err, llm.ErrTooLong)
	text, err := connect(t, fakemodel.New(), llm.Limits{Bytes: 4}).Transcribe(t.Context(), llm.Audio{})
	sameError(t, err, llm.ErrTooLarge)
	if text != "I am" {
		t.Errorf("transcript = %q, want its first four bytes", text)
	}
}

func TestEndpoint_Validate(t *testing.T) {
	file := func(text string, mode os.FileMode) string {
		path := filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(path, []byte(text), mode); err != nil || os.Chmod(path, mode) != nil {
			t.Fatal(err)
		}
		return path
	}
	const url = "https://example.com/v1"
	for _, e := range []llm.Endpoint{
		{}, {URL: "example.com/v1"}, {URL: "ftp://example.com"}, {URL: "https://me:" + key + "@example.com/v1"}, {URL: url + "?key=" + key},
		{URL: url, KeyFile: "/nowhere"},
		{URL: url, KeyFile: file(key, 0o644)},
		{URL: url, KeyFile: file("", 0o600)},
		{URL: url, KeyFile: file(key+"\nX: y", 0o600)},
	} {
		if _, err := llm.New(e, llm.Limits{}); err == nil || strings.Contains(err.Error(), key) {
			t.Errorf("New(%+v) = %v, want an error without the key", e, err)
		}
	}
}
