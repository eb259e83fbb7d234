package server_test

import (
	"net/http"
	"testing"

	"kith.example/internal/demo/fakemodel"
)

var answerWithReasoning = streamDeltas(modelDone,
	`{"content":"<think>"}`, `{"content":"Check the table."}`, `{"content":"</think>\n\n"}`, `{"content":"High tide is at six."}`)

func TestAssistants_OmitReasoning(t *testing.T) {
	t.Parallel()
	model := &fakemodel.Server{Script: func(_ int, w http.ResponseWriter, r *http.Request) bool {
		answerWithReasoning(w, r)
		return true
	}}
	got := newAssistantFixture(t, model, "assistants.ask.silence=2m", "assistants.ask.first_token_timeout=10m").ask(t, "When is high tide?")
	if got.Text != "High tide is at six." || got.Label.Ending != "COMPLETE" {
		t.Errorf("answer = %q (%s), want only the last sentence", got.Text, got.Label.Ending)
	}
}

func TestTranslations_OmitReasoning(t *testing.T) {
	t.Parallel()
	b := newTranslationFixture(t)
	b.respondWith(answerWithReasoning)
	b.translate(b.bob, b.send("La pleamar es a las seis."), "en").Want(t, 200, `"High tide is at six."`)
}

func TestAIAPI_KeepsStreamAliveUntilFirstToken(t *testing.T) {
	t.Parallel()
	loaded := make(chan struct{})
	w := newAIFixture(t, &fakemodel.Server{Script: func(_ int, w http.ResponseWriter, r *http.Request) bool {
		select {
		case <-loaded:
			answerWithReasoning(w, r)
		case <-r.Context().Done():
		}
		return true
	}}, "http.idle_timeout=4s")
	resp := w.readResponse(w.openChat(chatBody("When is high tide?", streamed), w.ann))
	close(loaded)
	wantContains(t, "the stream", w.readBody(resp), ": keep-alive\n\ndata: ", `"High tide is at six."`, "!table", "[DONE]")
}
