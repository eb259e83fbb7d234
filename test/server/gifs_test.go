package server_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

func TestGIFs_ProxyHidesTheUser(t *testing.T) {
	t.Parallel()
	var down atomic.Bool
	var last atomic.Pointer[http.Request]
	provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		last.Store(r)
		switch {
		case down.Load():
			w.WriteHeader(http.StatusBadGateway)
		case r.URL.Path == "/v2/search":
			fmt.Fprintf(w, `{"next":"24","results":[
				{"content_description":"Otter","media_formats":{"gif":{"url":"http://%[1]s/huge.gif","size":9000000},
					"mediumgif":{"url":"http://%[1]s/otter.gif","dims":[320,240]},"tinygif":{"url":"http://%[1]s/page.html"}}},
				{"media_formats":{"gif":{"url":"http://%[2]s/otter.gif"}}},
				{"media_formats":{}}]}`, r.Host, strings.Replace(r.Host, "127.0.0.1", "localhost", 1))
		case r.URL.Path == "/otter.gif":
			fmt.Fprint(w, "GIF89a otter")
		default:
			fmt.Fprint(w, "<script>alert(1)</script>")
		}
	}))
	defer provider.Close()
	keyFile := filepath.Join(t.TempDir(), "key")
	must(t, os.WriteFile(keyFile, []byte("k1\n"), 0o600))
	s := startServer(t, t.TempDir(), "gifs.url="+provider.URL+"/v2", "gifs.name=Otters", "gifs.key_file="+keyFile)
	ann := s.clientFor(t, "ann")
	post := func(route, body string, status int, want string) string {
		t.Helper()
		return ann.request("POST", "/v1/gifs/"+route, []byte(body), "Cookie", "a=b", "Accept-Language", "ru").Want(t, status, want).Text
	}
	download := func(id string, status int, want string) {
		t.Helper()
		post("download", fmt.Sprintf(`{"id":%q}`, id), status, want)
	}

	ann.request("GET", "/v1/gifs", nil).Want(t, 200, `"provider":"Otters"`)
	var page struct{ GIFs []map[string]any }
	must(t, json.Unmarshal([]byte(post("search", `{"query":"sea otter","cursor":"0"}`, 200, `"cursor":"24"`)), &page))
	if got, want := last.Load().URL.RawQuery, "contentfilter=high&key=k1&limit=24&media_filter=gif%2Cmediumgif%2Ctinygif&pos=0&q=sea+otter"; got != want {
		t.Errorf("the provider's query = %s, want %s", got, want)
	}
	if got := slices.Sorted(maps.Keys(last.Load().Header)); !slices.Equal(got, []string{"User-Agent"}) {
		t.Errorf("the provider's headers = %v, want only User-Agent", got)
	}
	if len(page.GIFs) != 2 {
		t.Fatalf("got %d GIFs, want 2", len(page.GIFs))
	}

	otter := page.GIFs[0]["id"].(string)
	download(otter, 200, "GIF89a otter")
	download(otter+"?other", 400, "invalid_gif_request")
	download(page.GIFs[0]["preview_id"].(string), 503, "gif_provider_unavailable") // It is not a GIF.
	download(page.GIFs[1]["id"].(string), 503, "gif_provider_unavailable")         // It is on another private host.

	down.Store(true)
	post("search", `{"query":"otter"}`, 503, "gif_provider_unavailable")
}

func TestGIFs_AreOffByDefault(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	ann.request("GET", "/v1/gifs", nil).Want(t, 200, `"provider":""`)
	ann.request("POST", "/v1/gifs/search", []byte("{}")).Want(t, 403, "gif_search_disabled")
}
