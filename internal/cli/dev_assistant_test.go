package cli

import (
	"encoding/json"
	"slices"
	"testing"

	"kith.example/internal/config"
	"kith.example/internal/demo"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/assistants"
)

func TestDev_AddsAssistantUnlessConfigured(t *testing.T) {
	t.Parallel()
	model, err := demo.StartFakeAssistant()
	must(t, err)
	defer func() { must(t, model.Stop()) }()
	none := config.Config{}
	own := config.Config{Assistants: map[string]assistants.Config{"ask": {}}}
	model.Configure(&own)
	if len(own.Assistants) != 1 || own.Assistants["ask"].URL != "" {
		t.Errorf("the assistants are %v, want only the configured one", own.Assistants)
	}
	model.Configure(&none)
	must(t, none.Assistants["echo"].Validate("echo"))
	s := startServer(t, t.TempDir(), "assistants.echo.url="+none.Assistants["echo"].URL, "assistants.echo.model=small")
	var chat struct {
		ID json.Number `json:"conversation_id"`
	}
	s.MustCall(t, "bob", "Consents.Give", `{"purpose":"assistants","version":1}`, new(any))
	s.MustCall(t, "bob", "Directs.Open", `{"user_id":"assistant~echo"}`, &chat)
	var question struct{ Seq uint64 }
	s.MustCall(t, "bob", "Messages.Send", `{"conversation_id":`+chat.ID.String()+`,"content":{"text":{"text":"repeat: hello"}}}`, &question)
	type message struct {
		ReplyTo   uint64 `json:"reply_to"`
		Content   struct{ Text struct{ Text string } }
		Generated struct{ Ending, Model, ID string }
	}
	var answers []message
	servertest.Eventually(t, "the assistant has answered", func() bool {
		var history struct{ Events []struct{ Body message } }
		s.MustCall(t, "bob", "Messages.History", `{"conversation_id":`+chat.ID.String()+`}`, &history)
		for _, e := range history.Events {
			if e.Body.ReplyTo == question.Seq {
				answers = append(answers, e.Body)
			}
		}
		return len(answers) > 0
	})
	if len(answers) != 1 || answers[0].Content.Text.Text != "hello" {
		t.Errorf("answers = %+v, want one with the text hello", answers)
	}
	if label := answers[0].Generated; label.Ending != "COMPLETE" || label.Model != "small" || label.ID == "" {
		t.Errorf("label = %+v, want COMPLETE, the model small and an id", label)
	}
}

func TestDev_UsesFakeTranslatorUnlessConfigured(t *testing.T) {
	t.Parallel()
	c, err := config.Load(config.Flags{Set: []string{"tenants.demo.transcriber.url=https://ears.example.com/v1"}}, nil)
	must(t, err)
	(&demo.FakeAssistant{URL: "http://127.0.0.1:9/v1"}).Configure(&c)
	must(t, c.Validate())
	var got []string
	for _, p := range c.Parties("demo")[1:3] {
		got = append(got, p.Describe(func(english string) string { return english }).Name)
	}
	if want := []string{"Demo service (simulated)", "example.com"}; !slices.Equal(got, want) {
		t.Errorf("the translator and the transcriber are %q, want %q", got, want)
	}
}
