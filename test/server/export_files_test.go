package server_test

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"image"
	"image/png"
	"io"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/client"
	"kith.example/internal/cli"
	"kith.example/internal/datadir"
)

// download downloads a file as the given user.
func (s *testServer) download(t testing.TB, user, place string) (string, error) {
	t.Helper()
	token, err := s.UserToken(user)
	must(t, err)
	body, err := client.Fetch(t.Context(), s.HTTPURL(), token, place)
	if err != nil {
		return "", err
	}
	defer body.Close()
	content, err := io.ReadAll(body)
	return string(content), err
}

// sendContent sends a message. content is a format string in which each %q stands for a file ref.
func (s *testServer) sendContent(t testing.TB, user string, in json.Number, content string, refs ...any) (seq uint64) {
	t.Helper()
	var sent struct{ Seq uint64 }
	s.MustCall(t, user, "Messages.Send", fmt.Sprintf(`{"conversation_id":%s,"content":%s}`, in, fmt.Sprintf(content, refs...)), &sent)
	return sent.Seq
}

// sendDocument sends a document whose name is its content.
func (s *testServer) sendDocument(t testing.TB, user string, in json.Number, name string) (ref string) {
	t.Helper()
	ref = s.Upload(t, user, name, name)
	s.sendContent(t, user, in, `{"file":{"media":{"ref":%q}}}`, ref)
	return ref
}

// blankPNG returns a blank PNG. Tests use the width to tell images apart.
func blankPNG(t testing.TB, width int) string {
	var b bytes.Buffer
	must(t, png.Encode(&b, image.NewGray(image.Rect(0, 0, width, 40))))
	return b.String()
}

// exportFiles returns the files in a user's export, by path. It checks the manifest, and that each link leads to a
// file.
func (s *testServer) exportFiles(t *testing.T, user string) map[string]string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "copy.zip")
	must(t, (&cli.ExportCmd{AdminFlags: s.adminFlags(), User: user, Path: file, Language: "en"}).Execute(io.Discard))
	z, err := zip.OpenReader(file)
	must(t, err)
	defer z.Close()
	all := map[string]string{}
	for _, f := range z.File {
		r, err := f.Open()
		must(t, err)
		content, err := io.ReadAll(r)
		must(t, err)
		if uploaded := strings.HasPrefix(path.Dir(f.Name), "files/"); uploaded != (f.Method == zip.Store) || all[f.Name] != "" {
			t.Errorf("%s has the method %d, or is there twice", f.Name, f.Method)
		}
		all[f.Name] = string(content)
	}
	for name, content := range all {
		if sum := fmt.Sprintf("%x", sha256.Sum256([]byte(content))); name != "manifest.json" && !strings.Contains(all["manifest.json"], sum) {
			t.Errorf("the manifest does not have the checksum of %s", name)
		}
		for _, link := range regexp.MustCompile(` (?:href|src)="([^"#]*)`).FindAllStringSubmatch(content, -1) {
			if to, err := url.PathUnescape(link[1]); err != nil || all[path.Join(path.Dir(name), to)] == "" {
				t.Errorf("%s has a link to %s, which is not there", name, link[1])
			}
		}
	}
	return all
}

// namesIn returns the names of the files in one folder of an export, without their numeric prefixes.
func namesIn(all map[string]string, folder string) string {
	var names []string
	for name := range maps.Keys(all) {
		if rest, ok := strings.CutPrefix(name, folder); ok {
			names = append(names, strings.TrimLeft(rest, "0123456789-"))
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestExport_IncludesOwnFiles(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ab := s.OpenDirect(t)
	s.sendDocument(t, "ann", ab, "sent.txt")
	s.Upload(t, "ann", "sent.txt", "never sent")
	s.Upload(t, "ann", `../<b>"#?%:.`+strings.Repeat("я", 60), "hostile")
	s.Upload(t, "ann", `a"<i>#?%:я.t?t`, "hostile, too")
	s.MustCall(t, "ann", "Profiles.Change", fmt.Sprintf(`{"first_name":"Ann","avatar":%q}`, s.Upload(t, "ann", "me.exe", blankPNG(t, 40))), &struct{}{})
	s.MustCall(t, "ann", "Files.Begin", `{"bytes":100,"name":"half"}`, &struct{}{})
	all := s.exportFiles(t, "ann")
	want := "_b______." + strings.Repeat("я", 35) + " a__i_____я.t_t me.png sent.txt sent.txt"
	if got := namesIn(all, "files/yours/"); got != want {
		t.Errorf("the files are %s, want %s", got, want)
	}
	if !slices.Contains(slices.Collect(maps.Values(all)), "never sent") ||
		!strings.Contains(all["files/1.html"], "hasn’t finished uploading") ||
		strings.Contains(all["files/1.html"], "<i>#") {
		t.Errorf("the unsent file is missing, or the list is wrong: %s", all["files/1.html"])
	}
	if page := all["chats/"+ab.String()+"/1.html"]; !strings.Contains(page, `-sent.txt">`) {
		t.Errorf("the chat has no link to the file: %s", page)
	}
}

func TestExport_IncludesCaseAttachments(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ref := s.Upload(t, "ann", "bill.txt", "the bill")
	s.MustCall(t, "ann", "Cases.Open", fmt.Sprintf(`{"kind":"SUPPORT","text":"Charged twice","attachments":[%q]}`, ref), &struct{}{})
	s.AwaitSettled()
	s.MustCall(t, "ann", "Files.Delete", fmt.Sprintf(`{"ref":%q}`, ref), &struct{}{})
	if got := namesIn(s.exportFiles(t, "ann"), "files/yours/"); got != "bill.txt" {
		t.Errorf("the files are %q, want bill.txt", got)
	}
}

func TestExport_IncludesAccessibleReceivedFiles(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ab := s.OpenDirect(t)
	nothing := &struct{}{}
	joined := func(method, request string) json.Number {
		var made struct {
			ID json.Number `json:"conversation_id"`
		}
		s.MustCall(t, "bob", method, request, &made)
		s.MustCall(t, "ann", "Groups.Join", `{"conversation_id":`+made.ID.String()+`}`, nothing)
		return made.ID
	}
	in := map[string]json.Number{"channel": joined("Channels.Create", `{"request_id":"c","name":"news","public":true}`)}
	for _, name := range []string{"group", "left", "removed", "protected"} {
		in[name] = joined("Groups.Create", fmt.Sprintf(`{"request_id":%q,"name":"team","join_rule":"OPEN"}`, name))
	}
	for name, id := range in {
		s.sendDocument(t, "bob", id, name)
	}
	s.MustCall(t, "ann", "Groups.Leave", `{"conversation_id":`+in["left"].String()+`}`, nothing)
	s.MustCall(t, "bob", "Groups.Remove", `{"user_id":"ann","conversation_id":`+in["removed"].String()+`}`, nothing)
	s.MustCall(t, "bob", "Modes.SetProtected", `{"on":true,"conversation_id":`+in["protected"].String()+`}`, nothing)
	s.sendContent(t, "bob", ab, `{"file":{"media":{"ref":%q}}}`, s.sendDocument(t, "bob", ab, "twice"))
	s.sendContent(t, "bob", ab, `{"album":{"items":[{"image":{"media":{"ref":%q}}},{"image":{"media":{"ref":%q}}}]}}`,
		s.Upload(t, "bob", "secret.png", blankPNG(t, 41)), s.Upload(t, "bob", "secret.png", blankPNG(t, 42)))
	once := s.sendContent(t, "bob", ab, `{"image":{"once":true,"media":{"ref":%q}}}`, s.Upload(t, "bob", "once.png", blankPNG(t, 43)))
	s.MustCall(t, "ann", "Files.Open", fmt.Sprintf(`{"conversation_id":%s,"seq":%d}`, ab, once), nothing)
	s.MustCall(t, "bob", "Files.Delete", fmt.Sprintf(`{"ref":%q}`, s.sendDocument(t, "bob", ab, "deleted")), nothing)
	s.sendDocument(t, "bob", ab, "lost")
	must(t, os.Remove(objectFiles(t, s.Config.FilesDir())["lost"]))
	s.AwaitSettled()

	all := s.exportFiles(t, "ann")
	if got, want := namesIn(all, "files/received/"), ".png .png group left twice"; got != want {
		t.Errorf("the files are %q, want %q", got, want)
	}
	in["direct"] = ab
	for name, wants := range map[string][]string{
		"direct":  {"[Album]", "<img ", "img-src", "View-once photos", "This file was deleted", "missing from the server"},
		"channel": {"channels and pages"},
		"removed": {"not available to you"},
	} {
		for _, want := range wants {
			if page := all["chats/"+in[name].String()+"/1.html"]; !strings.Contains(page, want) {
				t.Errorf("%q is not in the page of the %s conversation", want, name)
			}
		}
	}
}

func TestExport_OmitsUnscannedReceivedFiles(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.scanner.url=http://127.0.0.1:1/")
	ab := s.OpenDirect(t)
	s.sendDocument(t, "bob", ab, "held")
	if ann, bob := namesIn(s.exportFiles(t, "ann"), "files/received/"), namesIn(s.exportFiles(t, "bob"), "files/yours/"); ann != "" || bob != "held" {
		t.Errorf("ann gets %q and bob %q, want it only for bob", ann, bob)
	}
}

func TestExport_FailsDuringFileStoreOutage(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.sendDocument(t, "bob", s.OpenDirect(t), "letter")
	must(t, os.RemoveAll(filepath.Join(s.Config.FilesDir(), datadir.Objects)))
	for _, user := range []string{"ann", "bob"} {
		if err := (&cli.ExportCmd{AdminFlags: s.adminFlags(), User: user, Path: filepath.Join(t.TempDir(), "copy.zip")}).Execute(io.Discard); err == nil {
			t.Errorf("%s gets a copy that looks whole", user)
		} else if text := err.Error(); !strings.Contains(text, "is incomplete") || !strings.Contains(text, "files cannot be stored or read") {
			t.Errorf("the error for %s is %q, want the store of files as its cause", user, text)
		}
	}
}

// A slowWriter accepts at most 64 KiB per 10 ms, and calls midway after the first megabyte.
type slowWriter struct {
	bytes  int
	midway func()
}

func (d *slowWriter) Write(b []byte) (int, error) {
	d.bytes += len(b)
	if d.bytes > 1<<20 && d.midway != nil {
		d.midway()
		d.midway = nil
	}
	time.Sleep(time.Duration(len(b)) * 10 * time.Millisecond >> 16)
	return len(b), nil
}

func TestExport_AbortsMidFile(t *testing.T) {
	t.Parallel()
	const size = 16 << 20
	for _, what := range []string{"stop", "sign-out", "erasure"} {
		s := startServer(t, t.TempDir())
		s.Upload(t, "ann", "large", strings.Repeat("x", size))
		s.MustCall(t, "ann", "Accounts.Export", `{"request_id":"1"}`, &struct{}{})
		who, err := s.Operator.Person("demo", "ann")
		must(t, err)
		var signedOut error
		to := &slowWriter{midway: map[string]func(){
			"stop":     func() { s.MustCall(t, "ann", "Accounts.StopExport", `{"request_id":"2"}`, &struct{}{}) },
			"sign-out": func() { signedOut = io.ErrClosedPipe },
			"erasure": func() {
				s.erase(t, "ann")
			},
		}[what]}
		if err := s.Archiver.Export(to, who, "en", func() error { return signedOut }); err == nil ||
			to.midway != nil || to.bytes > size/2 {
			t.Errorf("%s: %v after %d of %d bytes, want an error soon after the first megabyte", what, err, to.bytes, size)
		}
	}
}

func TestExport_IncludesFilesOfSuspendedUser(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ab := s.OpenDirect(t)
	s.sendDocument(t, "ann", ab, "own")
	s.sendDocument(t, "bob", ab, "other")
	ann, err := s.Operator.Person("demo", "ann")
	must(t, err)
	_, err = s.CallOn(ann.Ref(), entity.Caller{Tenant: ann.Tenant}, "Users.Suspend", &pb.SuspendUserRequest{UserId: "ann", Reason: "spam"})
	must(t, err)
	s.AwaitSettled()
	if all := s.exportFiles(t, "ann"); namesIn(all, "files/yours/") != "own" || namesIn(all, "files/received/") != "other" {
		t.Errorf("the copy has %q", slices.Sorted(maps.Keys(all)))
	}
}
