package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"image/jpeg"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"kith/gateway/httpapi"
)

// club returns a group of ann, bob and cat.
func (s *served) club(t *testing.T) (id string) {
	id = s.sharer(t, "ann").calls("Groups.Create", `{"request_id":"club","name":"Club","join_rule":"OPEN"}`).field("conversation_id")
	for _, user := range []string{"bob", "cat"} {
		s.sharer(t, user).calls("Groups.Join", `{"conversation_id":%s}`, id)
	}
	return id
}

// A shared is a file in a message.
type shared struct{ ref, conversation, seq string }

func (p sharer) sends(conversation, as, ref string) shared {
	p.t.Helper()
	return shared{ref, conversation, p.calls("Messages.Send", `{"conversation_id":%s,"content":{%q:{"media":{"ref":%q}}}}`, conversation, as, ref).field("seq")}
}

func (f shared) path() string {
	return fmt.Sprintf("/v1/files/%s?conversation_id=%s&seq=%s", f.ref, f.conversation, f.seq)
}

func (p sharer) links(f shared) string {
	p.t.Helper()
	return p.calls("Files.Link", `{"file":{"ref":%q,"conversation_id":%s,"seq":%s}}`, f.ref, f.conversation, f.seq).field("path")
}

func TestAPictureLosesItsMetadataAndGetsThumbnails(t *testing.T) {
	s := serve(t, t.TempDir())
	ann, bob := s.sharer(t, "ann"), s.sharer(t, "bob")
	photo := ann.sends(s.club(t), "image", ann.uploads(snapshot(t, "where ann lives"), "filename=at-the-clinic.jpg"))
	bob.calls("Messages.History", `{"conversation_id":%s}`, photo.conversation).want(t, 200, `"width":1600,"height":400,"blur":"`)
	for size, width := range map[string]int{"": 1600, "medium": 1280, "small": 320} {
		got := bob.asks("GET", photo.path()+"&size="+size, nil).want(t, 200, "")
		picture, err := jpeg.Decode(strings.NewReader(got.text))
		if must(t, err); picture.Bounds().Dx() != width || !strings.HasSuffix(got.text, "\xFF\xD9") {
			t.Errorf("size %q is %v, want %d wide and nothing after its end", size, picture.Bounds(), width)
		}
		if h := got.Header; h.Get("Content-Type") != "image/jpeg" || h.Get("Content-Disposition") != "inline" || h.Get("Cache-Control") != "no-store" {
			t.Errorf("size %q has the header %v", size, h)
		}
	}
	s.hasFiles(t, 1)
	if stored, err := os.ReadFile(filesIn(s.Config.FilesDir())[0]); err != nil || bytes.Contains(stored, []byte("where ann lives")) {
		t.Errorf("the metadata is stored (%v)", err)
	}
}

func TestRanges(t *testing.T) {
	ann := serve(t, t.TempDir()).sharer(t, "ann")
	path := "/v1/files/" + ann.uploads([]byte("0123456789"), "")
	for field, want := range map[string]string{
		"bytes=2-4": "206 bytes 2-4/10 234", "bytes=7-": "206 bytes 7-9/10 789", "bytes=-2": "206 bytes 8-9/10 89", "bytes=8-99": "206 bytes 8-9/10 89",
		"bytes=0-0,5-6": "200  0123456789", "lines=1-2": "200  0123456789",
		"bytes=10-": "416 bytes */10 {", "bytes=5-2": "416 bytes */10 {", "bytes=-0": "416 bytes */10 {", "bytes=99999999999999999999-": "416 bytes */10 {",
	} {
		a := ann.asks("GET", path, nil, "Range", field)
		if got := fmt.Sprint(a.StatusCode, " ", a.Header.Get("Content-Range"), " ", a.text); got != want && !(a.StatusCode == 416 && strings.HasPrefix(got, want)) {
			t.Errorf("%s = %s, want %s", field, got, want)
		}
	}
	if got := ann.asks("HEAD", path, nil).ContentLength; got != 10 {
		t.Errorf("HEAD says %d bytes, want 10", got)
	}
}

func TestADownloadEndsWithTheRightToIt(t *testing.T) {
	t.Parallel()
	s, file := serve(t, t.TempDir()), noise(48<<20) // More than the buffers of the kernel.
	ann, bob, cat := s.sharer(t, "ann"), s.sharer(t, "bob"), s.sharer(t, "cat")
	film := ann.sends(s.club(t), "file", ann.uploads(file, ""))
	key := sharer{t, s.HTTPURL(), bearer(s.key(t, httpapi.KeysRequest{Create: "shop", Scopes: allScopes}, ""), "ann")}
	nobody := sharer{t: t, url: s.HTTPURL()}
	nobody.asks("GET", film.path(), nil).want(t, 401, "no token")
	s.sharer(t, "dan").asks("GET", film.path(), nil).want(t, 404, "")

	for _, c := range []struct {
		who    sharer
		end    func()
		status int
	}{
		{bob, func() { ann.calls("Groups.Remove", `{"conversation_id":%s,"user_id":"bob"}`, film.conversation) }, 403},
		{cat, func() {
			cat.calls("Devices.SignOut", `{"device_id":"phone"}`) // Its reply is released just before the door hears of it.
			soon(t, "the door knows", func() bool { return cat.asks("HEAD", film.path(), nil).StatusCode == 401 })
		}, 401},
		{key, func() { s.key(t, httpapi.KeysRequest{Revoke: "shop"}, "") }, 401},
		{ann, func() { ann.calls("Messages.Revoke", `{"conversation_id":%s,"seq":%s}`, film.conversation, film.seq) }, 404},
	} {
		link := c.who.links(film)
		nobody.asks("GET", link, nil, "Range", "bytes=0-9").want(t, 206, string(file[:10]))
		running := nobody.start("GET", link, nil)
		c.end()
		c.who.asks("GET", film.path(), nil).want(t, c.status, "")
		nobody.asks("GET", link, nil).want(t, c.status, "")
		time.Sleep(time.Second) // That is the promise.
		n, err := io.Copy(io.Discard, running.Body)
		if must(t, running.Body.Close()); err == nil {
			t.Errorf("before a %d, a running download got all %d bytes", c.status, n)
		}
	}
	s.hasFiles(t, 0) // With its last message.
}

func TestAPausedDownloadDoesNotHoldUpAStop(t *testing.T) {
	s := serve(t, t.TempDir())
	ann := s.sharer(t, "ann")
	paused := ann.start("GET", "/v1/files/"+ann.uploads(noise(32<<20), ""), nil)
	sent := 0.0
	soon(t, "the buffers are full", func() bool {
		before := sent
		time.Sleep(50 * time.Millisecond)
		sent = s.counted(t, "kith_files_sent_bytes_total", "")
		return sent == before
	})
	s.end(t)
	must(t, paused.Body.Close())
}

func TestALinkOpensOnlyItsFile(t *testing.T) {
	s := serve(t, t.TempDir())
	ann, nobody := s.sharer(t, "ann"), sharer{t: t, url: s.HTTPURL()}
	club := s.club(t)
	one, other := ann.sends(club, "file", ann.uploads([]byte("one"), "")), ann.sends(club, "file", ann.uploads([]byte("other"), ""))
	link := ann.links(one)
	nobody.gets(link+"&seq="+other.seq, []byte("one"))
	nobody.asks("GET", strings.Replace(link, one.ref, other.ref, 1), nil).want(t, 401, "this link")
	nobody.asks("GET", link[:len(link)-4], nil).want(t, 401, "this link")
	nobody.asks("DELETE", strings.Replace(link, "/files/", "/uploads/", 1), nil).want(t, 401, "no token")
	s.sharer(t, "dan").asks("POST", "/v1/Files.Link", []byte(`{"file":{"ref":"`+one.ref+`"}}`), "Content-Type", "application/json").want(t, 404, "")
}

func TestWhoHasALinkDoesNotLockOutItsMaker(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.policy.requests_per_minute=120", "tenants.demo.policy.request_burst=30")
	ann, nobody := s.sharer(t, "ann"), sharer{t: t, url: s.HTTPURL()}
	link := ann.links(ann.sends(s.club(t), "file", ann.uploads([]byte("one"), "")))
	other := ann.links(ann.sends(s.club(t), "file", ann.uploads([]byte("two"), "")))
	for range 200 {
		nobody.asks("GET", link, nil)
	}
	for range 3 {
		nobody.asks("GET", other, nil).want(t, 200, "two")
	}
	for range 3 {
		ann.calls("Files.List", "{}")
	}
}

func TestWhoHasALinkDoesNotTakeTheTransfersOfItsMaker(t *testing.T) {
	s := serve(t, t.TempDir())
	ann, nobody := s.sharer(t, "ann"), sharer{t: t, url: s.HTTPURL()}
	link := ann.links(ann.sends(s.club(t), "file", ann.uploads(noise(16<<20), "")))
	for range 33 {
		paused, err := nobody.try("GET", link, nil)
		must(t, err)
		defer paused.Body.Close()
	}
	other := ann.links(ann.sends(s.club(t), "file", ann.uploads([]byte("one more"), "")))
	nobody.asks("GET", other, nil).want(t, 200, "one more")
}

func TestEqualFilesAreStoredOnceAndMendEachOther(t *testing.T) {
	s, file := serve(t, t.TempDir()), noise(1000)
	ann, bob := s.sharer(t, "ann"), s.sharer(t, "bob")
	hers := ann.uploads(file, "")
	must(t, os.Truncate(filesIn(s.Config.FilesDir())[0], 10))
	ann.asks("GET", "/v1/files/"+hers, nil).want(t, 500, "has lost this file")
	s.hasProblem(t, "object_lost")

	must(t, os.WriteFile(filesIn(s.Config.FilesDir())[0], noise(len(file)), 0o600))
	if resp, err := ann.try("GET", "/v1/files/"+hers, nil); err == nil {
		if _, err := io.ReadAll(resp.Body); errors.Join(err, resp.Body.Close()) == nil {
			t.Error("a file that the disk has changed arrives as if it were whole")
		}
	}

	his := bob.uploads(file, "")
	s.hasFiles(t, 1)
	ann.gets("/v1/files/"+hers, file)
	bob.calls("Files.Delete", `{"ref":%q}`, his)
	s.settled()
	ann.gets("/v1/files/"+hers, file)
	must(t, (&EraseCmd{AdminFlags: s.admin(), User: "ann", Yes: true}).run(strings.NewReader(""), io.Discard))
	s.hasFiles(t, 0)
}

func TestAScannerHoldsAFileBackUntilItAnswers(t *testing.T) {
	t.Parallel()
	var decided atomic.Bool
	scanner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var scan struct{ Data struct{ URL string } }
		if err := json.NewDecoder(r.Body).Decode(&scan); err != nil || r.Header.Get("Webhook-Signature") == "" {
			t.Errorf("the request is not signed, or not JSON: %v", err)
		}
		switch file := (sharer{t: t}).asks("GET", scan.Data.URL, nil).text; {
		case file == "difficult":
			w.WriteHeader(http.StatusAccepted)
		case !decided.Load():
			w.WriteHeader(http.StatusBadGateway)
		default:
			_, _ = fmt.Fprintf(w, `{"refused": %v}`, file != "harmless") // The server notices if that fails.
		}
	}))
	t.Cleanup(scanner.Close)
	s := serve(t, t.TempDir(), "tenants.demo.scanner.url="+scanner.URL)
	ann, bob, club := s.sharer(t, "ann"), s.sharer(t, "bob"), s.club(t)
	send := func(file string) shared { return ann.sends(club, "file", ann.uploads([]byte(file), "")) }
	difficult, good, bad := send("difficult"), send("harmless"), send("a virus")
	soon(t, "the scanner fails", func() bool { return s.counted(t, "kith_files_problems_total", "scanner_down") > 0 })
	bob.asks("GET", good.path(), nil).want(t, 409, "being checked")

	decided.Store(true) // The first file holds up no other.
	soon(t, "the scanner answers", func() bool {
		return bob.asks("GET", bad.path(), nil).StatusCode != 409 && bob.asks("GET", good.path(), nil).StatusCode != 409
	})
	bob.asks("GET", difficult.path(), nil).want(t, 409, "being checked")
	bob.asks("GET", bad.path(), nil).want(t, 403, "not allowed here")
	bob.gets(good.path(), []byte("harmless"))
	s.hasProblem(t, "scan_refused")
	s.hasFiles(t, 2)
	ann.calls("Files.Delete", `{"ref":%q}`, difficult.ref)
	scanner.Close() // Before the server from which it fetches.
}
