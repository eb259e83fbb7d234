package command

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"kith.example/internal/demo/fakemodel"
	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

func runAssistantLoad(t *testing.T, model *fakemodel.Server) (*loadtest.Report, error) {
	model.Pace = 5 * time.Millisecond
	provider := httptest.NewServer(model)
	t.Cleanup(provider.Close)
	plan := loadtest.Plan{Kind: "assistant", Users: 5, Pieces: 200, Pace: model.Pace}
	return features.Assistant(t.Context(), startServer(t, t.TempDir(), loadAssistant(provider.URL, plan.Users)...).loadTarget(t), plan, model)
}

func TestLoadAssistant_MeasuresStreams(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	report, err := runAssistantLoad(t, fakemodel.New())
	must(t, err)
	wantObjectiveFigures(t, "assistant", report)
	var table bytes.Buffer
	must(t, report.WriteTable(&table, false))
	if r := report.Details.(*features.AssistantReport); r.Signals < 1 || r.FirstP50Ms == nil || r.RSS == 0 || !strings.Contains(table.String(), "per phase 5") {
		t.Errorf("the report is\n%s", table.String())
	}
}

func TestLoadAssistant_DetectsWrongAnswer(t *testing.T) {
	t.Parallel()
	_, err := runAssistantLoad(t, &fakemodel.Server{Script: func(_ int, w http.ResponseWriter, r *http.Request) bool {
		body, _ := io.ReadAll(r.Body)
		wrong := bytes.Contains(body, []byte("count to 200"))
		if wrong {
			w.Header().Set("Content-Type", "text/event-stream")
			fmt.Fprintf(w, `data: {"choices":[{"delta":{"content":%q}}]}`+"\n\ndata: [DONE]\n\n", strings.Repeat("word ", 100))
		}
		return wrong
	}})
	if err == nil || !strings.Contains(err.Error(), "does not match the model's output") {
		t.Errorf("the error is %v, want the wrong answer", err)
	}
}
