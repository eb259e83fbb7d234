package cli

import (
	"encoding/json"
	"maps"
	"slices"
	"testing"

	"kith/internal/config"
	"kith/internal/server/servertest"
	"kith/internal/service/assistants"
)

func TestDev_AddsAssistantUnlessConfigured(t *testing.T) {
	t.Parallel()
	model, err := startFakeAssistant()
	must(t, err)
	defer func() { must(t, model.stop()) }()
	none, own := config.Config{}, config.Config{Assistants: map[string]assistants.Config{"ask": {}}}
	if model.configure(&own); len(own.Assistants) != 1 || own.Assistants["ask"].URL != "" {
		t.Errorf("the assistants are %v, want only the configured one", own.Assistants)
	}
	model.configure(&none)
	must(t, none.Assistants["echo"].Validate("echo"))
	s := startServer(t, t.TempDir(), "assistants.echo.url="+none.Assistants["echo"].URL, "assistants.echo.model=small")
	var chat struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "bob", "Consents.Give", `{"purpose":"assistants","version":1}`, new(any))
	s.MustCall(t, "bob", "Directs.Open", `{"user_id":"assistant~echo"}`, &chat)
	s.SendText(t, "bob", chat.ID, "repeat: hello")
	servertest.Eventually(t, "the assistant has answered", func() bool {
		return slices.Contains(slices.Collect(maps.Values(s.History(t, chat.ID))), "hello")
	})
}

func TestDev_UsesFakeTranslatorUnlessConfigured(t *testing.T) {
	t.Parallel()
	c, err := config.Load(config.Flags{Set: []string{"tenants.demo.transcriber.url=https://ears.example.com/v1"}}, nil)
	must(t, err)
	(&fakeAssistant{url: "http://127.0.0.1:9/v1"}).configure(&c)
	must(t, c.Validate())
	var got []string
	for _, p := range c.Parties("demo")[1:3] {
		got = append(got, p.Describe(func(english string) string { return english }).Name)
	}
	if want := []string{"A stand-in, which only pretends", "example.com"}; !slices.Equal(got, want) {
		t.Errorf("the translator and the transcriber are %q, want %q", got, want)
	}
}
