package server_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/gorilla/websocket"

	"kith.example/gateway/wire"
)

func TestApp_ConnectsWithDefaultSettings(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.Get(t, "/app.json").Want(t, 200, `"api_level":1`)
	s.Get(t, "/.well-known/assetlinks.json").Want(t, 404, "")
	s.Get(t, "/.well-known/apple-app-site-association").Want(t, 404, "")
	for origin, allowed := range map[string]bool{"capacitor://localhost": true, "https://localhost": true, "https://localhost.example": false} {
		header := s.Post(t, "SignIn.Methods", "{}", "Origin", origin).Header
		if got := header.Get("Access-Control-Allow-Origin") == origin; got != allowed || header.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("%s got the headers %v", origin, header)
		}
		ws, _, err := websocket.DefaultDialer.Dial("ws"+strings.TrimPrefix(s.HTTPURL(), "http")+wire.SocketPath, http.Header{"Origin": {origin}})
		if (err == nil) != allowed {
			t.Errorf("a WebSocket from %s got the error %v", origin, err)
		}
		if err == nil {
			must(t, ws.Close())
		}
	}
}

func TestApp_PublishesAppLinks(t *testing.T) {
	t.Parallel()
	fingerprint := strings.Repeat("AB:", 31) + "CD"
	s := startServer(t, t.TempDir(),
		"app.id=org.example.chat", "app.apple_team_id=DEF123GHIJ", "app.android_fingerprints="+fingerprint, "app.min_version=1.2.0")
	s.Get(t, "/app.json").Want(t, 200, `"min_version":"1.2.0"`)
	s.Get(t, "/.well-known/apple-app-site-association").Want(t, 200,
		`{"applinks":{"details":[{"appIDs":["DEF123GHIJ.org.example.chat"],"components":[{"/":"/"}]}]}}`)
	s.Get(t, "/.well-known/assetlinks.json").Want(t, 200, `[{"relation":["delegate_permission/common.handle_all_urls"],`+
		`"target":{"namespace":"android_app","package_name":"org.example.chat","sha256_cert_fingerprints":["`+fingerprint+`"]}}]`)
}
