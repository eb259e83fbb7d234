package server_test

import (
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"kith.example/internal/server/servertest"
)

const pngTile = "\x89PNG\r\n\x1a\n streets"

func getTile(c httpClient, name string) servertest.Response {
	c.t.Helper()
	return c.request("GET", "/v1/map/tiles/key", nil, "Map-Tile", name, "Accept-Language", "ru")
}

func TestTiles_ProxyNamesTheServerAndHidesTheUser(t *testing.T) {
	t.Parallel()
	var last atomic.Pointer[http.Request]
	host := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		last.Store(r)
		switch {
		case r.Referer() == "", r.URL.Path == "/16/33193/1.png":
			w.WriteHeader(http.StatusForbidden)
		case r.URL.Path == "/16/33193/2.png":
			fmt.Fprint(w, "<html>Quota exceeded</html>")
		case r.URL.Path == "/16/33193/3.png":
			fmt.Fprint(w, pngTile, strings.Repeat(" ", 1<<20))
		case r.URL.Path == "/16/33193/4.png":
			http.Redirect(w, r, "/0/0/0.png", http.StatusFound)
		case r.URL.Path == "/0/0/0.png":
			w.Header().Set("Cache-Control", "public, s-maxage=5, max-age=60")
			fmt.Fprint(w, pngTile)
		default:
			fmt.Fprint(w, pngTile)
		}
	}))
	defer host.Close()
	logFile, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	defer logFile.Close()
	cfg := servertest.Config(t, t.TempDir(), "map.tile_url="+host.URL+"/{z}/{x}/{y}{r}.png", "map.attribution=OSM")
	started, err := servertest.StartWithLog(t, cfg, slog.New(slog.NewTextHandler(logFile, &slog.HandlerOptions{Level: slog.LevelDebug})))
	must(t, err)
	s := &testServer{started}
	ann := s.clientFor(t, "ann")

	for name, want := range map[string]string{"0/0/0": "private, max-age=60", "1/1/1": "private, max-age=604800"} {
		if got := getTile(ann, name).Want(t, 200, "streets").Header.Get("Cache-Control"); got != want {
			t.Errorf("Cache-Control of %s = %q, want %q", name, got, want)
		}
	}
	getTile(ann, "16/33193/22544@2x").Want(t, 200, "streets")
	if got, want := last.Load().RequestURI, "/16/33193/22544@2x.png"; got != want {
		t.Errorf("the tile host's URL = %s, want %s", got, want)
	}
	if got, want := last.Load().Referer(), s.PublicURL("demo")+"/"; got != want {
		t.Errorf("Referer = %s, want %s", got, want)
	}
	if got := slices.Sorted(maps.Keys(last.Load().Header)); !slices.Equal(got, []string{"Referer", "User-Agent"}) {
		t.Errorf("the tile host's headers = %v, want only Referer and User-Agent", got)
	}

	for y := 1; y <= 4; y++ {
		getTile(ann, fmt.Sprint("16/33193/", y)).Want(t, 503, "tile_host_unavailable")
	}
	for _, name := range []string{"", "1/2/0", "23/0/0", "1/-1/0", "1/0/0.png", "1/0/../0"} {
		getTile(ann, name).Want(t, 400, "z/x/y")
	}
	getTile(s.anonymousClient(t), "0/0/0").Want(t, 401, "token_required")
	if log := string(servertest.ReadFile(t, logFile.Name())); strings.Count(log, "cannot load a map tile") != 1 || strings.Contains(log, "/33193/") {
		t.Errorf("the log must have one warning, and name no tile:\n%s", log)
	}
}

func TestTiles_HaveTheirOwnRateLimit(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	served := 0
	for served < 10_000 && getTile(ann, "0/0/0").StatusCode == http.StatusNotFound { // This server has no street map.
		served++
	}
	if served < 600 || served == 10_000 {
		t.Errorf("%d requests were served, want a limit of about 600", served)
	}
	ann.call("Dialogs.List", "{}")
}
