package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"kith.example/internal/config"
)

func TestDev_ModelFlag(t *testing.T) {
	t.Parallel()
	path := strings.Repeat("/models", 10) + "/small.gguf"
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/models", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `{"data":[{"id":"text-embedder"},{"id":%q},{"id":"large"}]}`, path)
	})
	mux.HandleFunc("GET /empty/models", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"data":null}`) })
	models := httptest.NewServer(mux)
	defer models.Close()
	for _, c := range []struct{ url, name, model, err string }{
		{url: models.URL, model: path},
		{url: models.URL + "/v1/", name: "large", model: "large"},
		{url: models.URL, name: "huge", err: `"large"`},
		{url: models.URL + "/empty", err: "has no chat model"},
		{url: models.URL + "/wrong", err: "404"},
		{url: "http://127.0.0.1:1", err: "cannot list the models at http://127.0.0.1:1/v1"},
		{url: "localhost:8080", err: "must be the URL"},
		{name: "large", err: "needs --model"},
	} {
		cmd := DevCmd{Model: c.url, ModelName: c.name}
		if err := cmd.resolveModel(); err != nil || c.err != "" {
			if c.err == "" || !strings.Contains(fmt.Sprint(err), c.err) {
				t.Errorf("--model %s: error = %v, want %q", c.url, err, c.err)
			}
			continue
		}
		cfg, err := config.Load(config.Flags{}, nil)
		must(t, err)
		cmd.configureModel(&cfg)
		must(t, cfg.Validate())
		if assistant, translator := cfg.Assistants["local"].Model, cfg.Tenants["demo"].Translator.Model; assistant != c.model || translator != c.model {
			t.Errorf("--model %s: models = %q and %q, want %q", c.url, assistant, translator, c.model)
		}
	}
}
