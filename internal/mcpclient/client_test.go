package mcpclient

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"
)

func TestClient_ListsToolsOnceWithToken(t *testing.T) {
	server := mcp.NewServer(&mcp.Implementation{Name: "shop"}, nil)
	server.AddTool(&mcp.Tool{Name: "order", InputSchema: map[string]any{"type": "object"}}, nil)
	server.AddTool(&mcp.Tool{Name: "huge", InputSchema: map[string]any{"type": "object", "description": strings.Repeat("a", maxSchemaBytes)}}, nil)
	handler := mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return server }, nil)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer letmein" {
			t.Errorf("Authorization = %q, want the token", got)
		}
		handler.ServeHTTP(w, r)
	}))
	c := New(Config{URL: site.URL, Token: "letmein"}, http.DefaultTransport)
	for range 2 {
		tools, err := c.Tools(t.Context())
		if err != nil || len(tools) != 1 || tools[0].Title != "order" || tools[0].ReadOnly {
			t.Errorf("Tools = %+v, %v, want only order, which needs a confirmation", tools, err)
		}
		site.Close() // The second list comes from the cache.
	}
}

func TestClient_FollowsNoRedirect(t *testing.T) {
	var followed atomic.Bool
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		followed.CompareAndSwap(false, r.URL.Path == "/other")
		http.Redirect(w, r, "/other", http.StatusTemporaryRedirect)
	}))
	defer site.Close()
	_, err := New(Config{URL: site.URL}, http.DefaultTransport).Call(t.Context(), "order", []byte("{}"), nil)
	if !errors.Is(err, ErrFailed) || followed.Load() {
		t.Errorf("Call = %v, and followed the redirect: %v; want ErrFailed and false", err, followed.Load())
	}
}
