package server_test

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

	"kith.example/gateway/adminapi"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// createGroup returns a group of ann, bob and cat.
func (s *testServer) createGroup(t *testing.T) (id string) {
	id = s.clientFor(t, "ann").call("Groups.Create", `{"request_id":"club","name":"Club","join_rule":"OPEN"}`).Field("conversation_id")
	for _, user := range []string{"bob", "cat"} {
		s.clientFor(t, user).call("Groups.Join", `{"conversation_id":%s}`, id)
	}
	return id
}

// attachment is a file in a message.
type attachment struct{ ref, conversation, seq string }

func (p httpClient) sendFile(conversation, as, ref string) attachment {
	p.t.Helper()
	return attachment{ref, conversation,
		p.call("Messages.Send", `{"conversation_id":%s,"content":{%q:{"media":{"ref":%q}}}}`,
			conversation, as, ref).Field("seq")}
}

func (f attachment) path() string {
	return fmt.Sprintf("/v1/files/%s?conversation_id=%s&seq=%s", f.ref, f.conversation, f.seq)
}

func (p httpClient) link(f attachment) string {
	p.t.Helper()
	return p.call("Files.Link", `{"file":{"ref":%q,"conversation_id":%s,"seq":%s}}`, f.ref, f.conversation, f.seq).Field("path")
}

func TestDownloads_ImageHasThumbnailsAndNoMetadata(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
	photo := ann.sendFile(s.createGroup(t), "image", ann.upload(jpegWithMetadata(t, "where ann lives"), "filename=at-the-clinic.jpg"))
	bob.call("Messages.History", `{"conversation_id":%s}`, photo.conversation).Want(t, 200, `"width":1600,"height":400,"blur":"`)
	for size, width := range map[string]int{"": 1600, "medium": 1280, "small": 320} {
		got := bob.request("GET", photo.path()+"&size="+size, nil).Want(t, 200, "")
		img, err := jpeg.Decode(strings.NewReader(got.Text))
		must(t, err)
		if img.Bounds().Dx() != width || !strings.HasSuffix(got.Text, "\xFF\xD9") {
			t.Errorf("size %q is %v, want %d wide and nothing after its end", size, img.Bounds(), width)
		}
		if h := got.Header; h.Get("Content-Type") != "image/jpeg" || h.Get("Content-Disposition") != "inline" || h.Get("Cache-Control") != "no-store" {
			t.Errorf("size %q has the header %v", size, h)
		}
	}
	s.awaitFileCount(t, 1)
	if stored, err := readStoredFile(t, filesIn(s.Config.FilesDir())[0]); err != nil ||
		!bytes.HasPrefix(stored, []byte("\xFF\xD8\xFF")) || bytes.Contains(stored, []byte("where ann lives")) {
		t.Errorf("the metadata is stored (%v)", err)
	}
}

func TestDownloads_Ranges(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	path := "/v1/files/" + ann.upload([]byte("0123456789"), "")
	for field, want := range map[string]string{
		"bytes=2-4": "206 bytes 2-4/10 234", "bytes=7-": "206 bytes 7-9/10 789", "bytes=-2": "206 bytes 8-9/10 89", "bytes=8-99": "206 bytes 8-9/10 89",
		"bytes=0-0,5-6": "200  0123456789", "lines=1-2": "200  0123456789",
		"bytes=10-": "416 bytes */10 {", "bytes=5-2": "416 bytes */10 {", "bytes=-0": "416 bytes */10 {", "bytes=99999999999999999999-": "416 bytes */10 {",
	} {
		a := ann.request("GET", path, nil, "Range", field)
		if got := fmt.Sprint(a.StatusCode, " ", a.Header.Get("Content-Range"), " ", a.Text); got != want &&
			!(a.StatusCode == 416 && strings.HasPrefix(got, want)) {
			t.Errorf("%s = %s, want %s", field, got, want)
		}
	}
	if got := ann.request("HEAD", path, nil).ContentLength; got != 10 {
		t.Errorf("HEAD says %d bytes, want 10", got)
	}
}

func TestDownloads_EndWhenAccessIsLost(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	file := randomBytes(48 << 20) // Larger than the kernel's socket buffers.
	ann := s.clientFor(t, "ann")
	bob := s.clientFor(t, "bob")
	cat := s.clientFor(t, "cat")
	video := ann.sendFile(s.createGroup(t), "file", ann.upload(file, ""))
	key := httpClient{t, s.HTTPURL(), bearer(s.runKey(t, adminapi.KeysRequest{Create: "shop", Scopes: allScopes}, ""), "ann")}
	nobody := httpClient{t: t, url: s.HTTPURL()}
	nobody.request("GET", video.path(), nil).Want(t, 401, "token_required")
	s.clientFor(t, "dan").request("GET", video.path(), nil).Want(t, 404, "")

	for _, c := range []struct {
		who    httpClient
		end    func()
		status int
	}{
		{bob, func() { ann.call("Groups.Remove", `{"conversation_id":%s,"user_id":"bob"}`, video.conversation) }, 403},
		{cat, func() {
			// The reply is sent just before the HTTP server learns of the sign-out.
			cat.call("Devices.SignOut", `{"device_id":"phone"}`)
			servertest.Eventually(t, "the HTTP server knows", func() bool { return cat.request("HEAD", video.path(), nil).StatusCode == 401 })
		}, 401},
		{key, func() { s.runKey(t, adminapi.KeysRequest{Revoke: "shop"}, "") }, 401},
		{ann, func() { ann.call("Messages.Revoke", `{"conversation_id":%s,"seq":%s}`, video.conversation, video.seq) }, 404},
	} {
		link := c.who.link(video)
		nobody.request("GET", link, nil, "Range", "bytes=0-9").Want(t, 206, string(file[:10]))
		running := nobody.open("GET", link, nil)
		c.end()
		c.who.request("GET", video.path(), nil).Want(t, c.status, "")
		nobody.request("GET", link, nil).Want(t, c.status, "")
		n, err := readSlowly(running.Body)
		must(t, running.Body.Close())
		if errors.Is(err, io.EOF) {
			t.Errorf("before a %d, a running download got all %d bytes", c.status, n)
		}
	}
	s.awaitFileCount(t, 0) // The file is deleted with the last message that refers to it.
}

// readSlowly reads until the first error, at no more than 32 MiB per second. The server checks access only while it sends,
// and a download of 48 MiB must end within one second.
func readSlowly(r io.Reader) (total int64, err error) {
	const chunkBytes = 1 << 20
	for pace := time.Tick(time.Second / 32); err == nil; <-pace {
		var n int64
		n, err = io.CopyN(io.Discard, r, chunkBytes)
		total += n
	}
	return total, err
}

func TestDownloads_DoNotDelayShutdown(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	paused := ann.open("GET", "/v1/files/"+ann.upload(randomBytes(32<<20), ""), nil)
	sent := 0.0
	servertest.Eventually(t, "the buffers are full", func() bool {
		before := sent
		time.Sleep(50 * time.Millisecond)
		sent = s.metric(t, "kith_files_sent_bytes_total", "")
		return sent == before
	})
	s.Close(t)
	must(t, paused.Body.Close())
}

func TestDownloads_LinkOpensOnlyItsFile(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	nobody := httpClient{t: t, url: s.HTTPURL()}
	club := s.createGroup(t)
	one := ann.sendFile(club, "file", ann.upload([]byte("one"), ""))
	other := ann.sendFile(club, "file", ann.upload([]byte("other"), ""))
	link := ann.link(one)
	nobody.wantFile(link+"&seq="+other.seq, []byte("one"))
	nobody.request("GET", strings.Replace(link, one.ref, other.ref, 1), nil).Want(t, 401, "this link")
	nobody.request("GET", link[:len(link)-4], nil).Want(t, 401, "this link")
	nobody.request("DELETE", strings.Replace(link, "/files/", "/uploads/", 1), nil).Want(t, 401, "token_required")
	s.clientFor(t, "dan").request("POST", "/v1/Files.Link", []byte(`{"file":{"ref":"`+one.ref+`"}}`), "Content-Type", "application/json").Want(t, 404, "")
}

func TestDownloads_LinkDoesNotUseCreatorsRateLimit(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.requests_per_minute=120", "tenants.demo.policy.request_burst=30")
	ann := s.clientFor(t, "ann")
	nobody := httpClient{t: t, url: s.HTTPURL()}
	link := ann.link(ann.sendFile(s.createGroup(t), "file", ann.upload([]byte("one"), "")))
	other := ann.link(ann.sendFile(s.createGroup(t), "file", ann.upload([]byte("two"), "")))
	for range 200 {
		nobody.request("GET", link, nil)
	}
	for range 3 {
		nobody.request("GET", other, nil).Want(t, 200, "two")
	}
	for range 3 {
		ann.call("Files.List", "{}")
	}
}

func TestDownloads_LinkDoesNotUseCreatorsTransfers(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
	nobody := httpClient{t: t, url: s.HTTPURL()}
	link := ann.link(ann.sendFile(s.createGroup(t), "file", ann.upload(randomBytes(16<<20), "")))
	for range 33 {
		paused, err := nobody.tryOpen("GET", link, nil)
		must(t, err)
		defer paused.Body.Close()
	}
	other := ann.link(ann.sendFile(s.createGroup(t), "file", ann.upload([]byte("one more"), "")))
	nobody.request("GET", other, nil).Want(t, 200, "one more")
}

func TestDownloads_DuplicatesShareAndRepairOneObject(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	file := randomBytes(1000)
	ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
	hers := ann.upload(file, "")
	must(t, os.Truncate(filesIn(s.Config.FilesDir())[0], 10))
	ann.request("GET", "/v1/files/"+hers, nil).Want(t, 500, "missing or damaged on the server")
	s.wantFileProblem(t, "object_lost")

	must(t, os.WriteFile(filesIn(s.Config.FilesDir())[0], randomBytes(int(storedBytes(string(file)))), 0o600))
	ann.wantAbortedDownload("/v1/files/" + hers)

	his := bob.upload(file, "")
	s.awaitFileCount(t, 1)
	ann.wantFile("/v1/files/"+hers, file)
	bob.call("Files.Delete", `{"ref":%q}`, his)
	s.AwaitSettled()
	ann.wantFile("/v1/files/"+hers, file)
	must(t, (&cli.EraseCmd{AdminFlags: s.adminFlags(), User: "ann", Yes: true}).Execute(strings.NewReader(""), io.Discard))
	s.awaitFileCount(t, 0)
}

func TestDownloads_WaitForScanner(t *testing.T) {
	t.Parallel()
	var decided atomic.Bool
	scanner := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var scan struct{ Data struct{ URL string } }
		if err := json.NewDecoder(r.Body).Decode(&scan); err != nil || r.Header.Get("Webhook-Signature") == "" {
			t.Errorf("the request is not signed, or not JSON: %v", err)
		}
		switch file := (httpClient{t: t}).request("GET", scan.Data.URL, nil).Text; {
		case file == "difficult":
			w.WriteHeader(http.StatusAccepted)
		case !decided.Load():
			w.WriteHeader(http.StatusBadGateway)
		default:
			_, _ = fmt.Fprintf(w, `{"refused": %v}`, file != "harmless") // The server notices a failed write.
		}
	}))
	t.Cleanup(scanner.Close)
	s := startServer(t, t.TempDir(), "tenants.demo.scanner.url="+scanner.URL)
	ann := s.clientFor(t, "ann")
	bob := s.clientFor(t, "bob")
	club := s.createGroup(t)
	send := func(file string) attachment { return ann.sendFile(club, "file", ann.upload([]byte(file), "")) }
	difficult := send("difficult")
	good := send("harmless")
	bad := send("a virus")
	servertest.Eventually(t, "the scanner fails", func() bool { return s.metric(t, "kith_files_problems_total", "scanner_down") > 0 })
	bob.request("GET", good.path(), nil).Want(t, 409, "being scanned")

	decided.Store(true) // The first file must not block other files.
	servertest.Eventually(t, "the scanner answers", func() bool {
		return bob.request("GET", bad.path(), nil).StatusCode != 409 && bob.request("GET", good.path(), nil).StatusCode != 409
	})
	bob.request("GET", difficult.path(), nil).Want(t, 409, "being scanned")
	bob.request("GET", bad.path(), nil).Want(t, 403, "file was blocked")
	bob.wantFile(good.path(), []byte("harmless"))
	s.wantFileProblem(t, "scan_refused")
	s.awaitFileCount(t, 2)
	ann.call("Files.Delete", `{"ref":%q}`, difficult.ref)
	scanner.Close() // Stop the scanner before the server that it downloads from.
}
