package server_test

import (
	"bytes"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
)

func TestPreviews_Fetch(t *testing.T) {
	t.Parallel()
	photo := jpegWithMetadata(t, "camera")
	bomb := bytes.Clone(photo)
	copy(bomb[bytes.Index(bomb, []byte{0xFF, 0xC0})+5:], []byte{0x75, 0x30, 0x75, 0x30}) // 30,000 × 30,000 pixels
	images := map[string][]byte{"/photo.jpg": photo, "/bomb.jpg": bomb, "/svg.jpg": []byte(`<svg onload="alert(1)"/>`)}
	var requests atomic.Int32
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if image, ok := images[r.URL.Path]; ok {
			_, _ = w.Write(image)
			return
		}
		_, _ = fmt.Fprintf(w, `<title>Tides</title><meta property="og:image" content="%s.jpg">`, r.URL.Path)
	}))
	defer site.Close()
	s := startServer(t, t.TempDir(), fmt.Sprintf("link_previews.private_hosts=%s", site.Listener.Addr()))
	ann := s.clientFor(t, "ann")
	fetch := func(url string, status int, want string) string {
		t.Helper()
		return ann.request("POST", "/v1/Previews.Fetch", fmt.Appendf(nil, `{"url":%q}`, url), "Content-Type", "application/json").Want(t, status, want).Text
	}

	fetch(site.URL+"/bomb", 200, `"title":"Tides"}`)
	fetch(site.URL+"/svg", 200, `"title":"Tides"}`)
	s.awaitFileCount(t, 0)
	fetch(site.URL+"/photo.jpg", 200, `"width":1280`)
	reply := fetch(site.URL+"/photo", 200, `"width":1280,"height":320`)

	// Nothing below contacts the site.
	requests.Store(0)
	image := attachment{ref: regexp.MustCompile(`kith-[^"]+`).FindString(reply), conversation: s.createGroup(t)}
	image.seq = ann.call("Messages.Send", `{"conversation_id":%s,"content":{"text":{"text":%q,%s}}`, image.conversation,
		site.URL+"/photo", reply[1:]).Field("seq")
	s.clientFor(t, "bob").request("GET", image.path(), nil).Want(t, 200, "")
	s.clientFor(t, "dan").request("GET", image.path(), nil).Want(t, 404, "")
	ann.call("Previews.Set", `{"conversation_id":%s,"seq":%s}`, image.conversation, image.seq)
	s.clientFor(t, "bob").request("GET", image.path(), nil).Want(t, 404, "")

	fetch(strings.Replace(site.URL, "127.0.0.1", "localhost", 1), 200, "{}")
	fetch(strings.Replace(site.URL, "//", "//ann:secret@", 1), 400, "password")
	fetch("javascript:alert(1)", 400, "")
	ann.call("Previews.SetEnabled", `{"enabled":false}`)
	fetch(site.URL, 403, "link_previews_disabled")
	if n := requests.Load(); n != 0 {
		t.Errorf("the site got %d more requests", n)
	}
}
