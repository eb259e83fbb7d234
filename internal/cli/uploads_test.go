package cli

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"image"
	"image/jpeg"
	"image/png"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"kith/internal/datadir"
	"kith/storage/objects/objectstest"
)

// A sharer is a device that uploads and fetches files.
type sharer struct {
	t      *testing.T
	url    string
	fields []string // of each request
}

func (s *served) sharer(t *testing.T, user string) sharer {
	return sharer{t, s.HTTPURL(), bearer(s.aToken(t, user, "phone", time.Minute))}
}

// start sends a request, and returns the response before its body.
func (p sharer) start(verb, path string, body []byte, fields ...string) *http.Response {
	p.t.Helper()
	resp, err := p.try(verb, path, body, fields...)
	must(p.t, err)
	return resp
}

func (p sharer) try(verb, path string, body []byte, fields ...string) (*http.Response, error) {
	req, err := http.NewRequest(verb, p.url+path, bytes.NewReader(body))
	must(p.t, err)
	req.Close = true
	for field := range slices.Chunk(slices.Concat(p.fields, fields), 2) {
		req.Header.Set(field[0], field[1])
	}
	return http.DefaultClient.Do(req)
}

func (p sharer) asks(verb, path string, body []byte, fields ...string) answer {
	p.t.Helper()
	resp := p.start(verb, path, body, fields...)
	text, err := io.ReadAll(resp.Body)
	must(p.t, errors.Join(err, resp.Body.Close()))
	return answer{resp, string(text)}
}

func (p sharer) calls(method, format string, args ...any) answer {
	p.t.Helper()
	return p.asks("POST", "/v1/"+method, fmt.Appendf(nil, format, args...), "Content-Type", "application/json").want(p.t, 200, "")
}

// uploads stores a file with one request, and returns its ref.
func (p sharer) uploads(file []byte, query string) string {
	p.t.Helper()
	return p.asks("POST", "/v1/uploads?"+query, file).want(p.t, 201, "").field("ref")
}

// begins creates an upload, and returns its ref.
func (p sharer) begins(length int) string {
	p.t.Helper()
	return p.asks("POST", "/v1/uploads", nil, "Upload-Length", strconv.Itoa(length)).want(p.t, 201, "").field("ref")
}

func (p sharer) patches(ref string, offset int, piece []byte, fields ...string) answer {
	p.t.Helper()
	return p.asks("PATCH", "/v1/uploads/"+ref, piece, append(fields, "Upload-Offset", strconv.Itoa(offset), "Content-Type", "application/offset+octet-stream")...)
}

// stalls announces a piece, and sends only a part of it.
func (p sharer) stalls(ref string, length int, part []byte) net.Conn {
	p.t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(p.url, "http://"))
	must(p.t, err)
	p.t.Cleanup(func() { _ = c.Close() }) // The test may have closed it.
	_, err = fmt.Fprintf(c, "PATCH /v1/uploads/%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\nUpload-Offset: 0\r\n"+
		"Content-Type: application/offset+octet-stream\r\nContent-Length: %d\r\n\r\n%s", ref, p.fields[1], length, part)
	must(p.t, err)
	return c
}

func (p sharer) offset(ref string) int {
	p.t.Helper()
	n, err := strconv.Atoi(p.asks("HEAD", "/v1/uploads/"+ref, nil).want(p.t, 200, "").Header.Get("Upload-Offset"))
	must(p.t, err)
	return n
}

func (p sharer) gets(path string, want []byte) {
	p.t.Helper()
	if got := p.asks("GET", path, nil); got.StatusCode != 200 || got.text != string(want) {
		p.t.Fatalf("GET = %d and %d bytes (%.80q), want the %d of the file", got.StatusCode, len(got.text), got.text, len(want))
	}
}

func noise(n int) []byte {
	b := make([]byte, n)
	_, _ = rand.Read(b[1:]) // It never fails. The first byte stays 0, which begins no picture and no sound.
	return b
}

// snapshot returns a JPEG with a comment, and with something after its end.
func snapshot(t *testing.T, secret string) []byte {
	pixels := image.NewGray(image.Rect(0, 0, 1600, 400))
	copy(pixels.Pix, noise(len(pixels.Pix)))
	var b bytes.Buffer
	must(t, jpeg.Encode(&b, pixels, nil))
	return slices.Concat(b.Bytes()[:2], []byte{0xFF, 0xFE, 0, byte(2 + len(secret))}, []byte(secret), b.Bytes()[2:], []byte(secret))
}

// counted returns the sum of a metric, or only that of one label.
func (s *served) counted(t *testing.T, name, label string) (sum float64) {
	t.Helper()
	all, err := s.Metrics.Gather()
	must(t, err)
	for _, family := range all {
		for _, m := range family.Metric {
			if family.GetName() == name && (label == "" || m.Label[0].GetValue() == label) {
				sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
			}
		}
	}
	return sum
}

func (s *served) hasProblem(t *testing.T, problem string) {
	t.Helper()
	if s.counted(t, "kith_files_problems_total", problem) == 0 {
		t.Errorf("no metric counts %s", problem)
	}
}

// readiness returns the answer of /readyz, which must say that the server is ready.
func (s *served) readiness(t *testing.T) string {
	t.Helper()
	return sharer{t: t, url: "http://" + s.InternalPort.Addr().String()}.asks("GET", "/readyz", nil).want(t, 200, "").text
}

// soon waits until something is true.
func soon(t *testing.T, what string, is func() bool) {
	t.Helper()
	for end := time.Now().Add(2 * patience); !is(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("it never happens that %s", what)
		}
	}
}

// filesIn returns the paths of all files below a folder.
func filesIn(dir string) (paths []string) {
	_ = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error { // Files may go meanwhile.
		if err == nil && !e.IsDir() {
			paths = append(paths, path)
		}
		return nil
	})
	return paths
}

func (s *served) hasFiles(t *testing.T, n int) {
	t.Helper()
	soon(t, fmt.Sprint("the disk has ", n, " files"), func() bool { return len(filesIn(s.Config.FilesDir())) == n })
}

func TestAnUploadGoesOnWhereItBroke(t *testing.T) {
	dir, file := t.TempDir(), noise(1<<20)
	s := serve(t, dir)
	ann := s.sharer(t, "ann")
	ref := ann.begins(len(file))

	// Nobody tells the server that this connection is dead. The next request must not wait for it.
	ann.stalls(ref, len(file), file[:300<<10])
	soon(t, "the bytes arrive", func() bool { return s.counted(t, "kith_files_received_bytes_total", "") >= 256<<10 })
	offset := ann.offset(ref)
	if offset < 256<<10 || offset > 300<<10 {
		t.Fatalf("the offset is %d, want what has arrived", offset)
	}
	ann.patches(ref, offset+1, file[offset+1:offset+9]).want(t, 409, "goes on at")
	ann.patches(ref, offset, file[offset:500<<10]).want(t, 204, "")

	// After a power cut, the file may have anything behind what was acknowledged.
	s.end(t)
	must(t, os.WriteFile(filesIn(s.Config.FilesDir())[0], slices.Concat(file[:500<<10], noise(900<<10)), 0o600))
	s = serve(t, dir)
	ann = s.sharer(t, "ann")
	if offset = ann.offset(ref); offset != 500<<10 {
		t.Fatalf("after a restart the offset is %d, want %d", offset, 500<<10)
	}
	ann.asks("GET", "/v1/files/"+ref, nil).want(t, 409, "not complete")
	s.sharer(t, "bob").patches(ref, offset, file[offset:offset+9]).want(t, 404, "no such file")
	ann.patches(ref, offset, file[offset:]).want(t, 204, "")
	ann.gets("/v1/files/"+ref, file)
	if offset = ann.offset(ref); offset != len(file) {
		t.Errorf("at the end the offset is %d, want %d", offset, len(file))
	}
	s.hasFiles(t, 1)
}

func TestAnUploadThatStandsStillIsAnsweredAndCanGoOn(t *testing.T) {
	t.Parallel() // It waits for half a minute.
	s, file := serve(t, t.TempDir()), noise(100)
	ann := s.sharer(t, "ann")
	ref := ann.begins(len(file))
	c := ann.stalls(ref, len(file), file[:40])
	must(t, c.SetReadDeadline(time.Now().Add(2*time.Minute)))
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	must(t, err)
	text, err := io.ReadAll(resp.Body)
	must(t, errors.Join(err, resp.Body.Close()))
	answer{resp, string(text)}.want(t, 408, "too slowly")
	s.hasProblem(t, "stalled")

	ann = s.sharer(t, "ann") // The first token may have expired.
	ann.patches(ref, 40, file[40:]).want(t, 204, "")
	ann.gets("/v1/files/"+ref, file)
}

func TestAnUploadWhoseBytesAreLostBeginsAgain(t *testing.T) {
	s, file := serve(t, t.TempDir()), noise(100)
	ann := s.sharer(t, "ann")
	ref := ann.begins(len(file))
	ann.patches(ref, 0, file[:50]).want(t, 204, "")
	must(t, os.Truncate(filesIn(s.Config.FilesDir())[0], 20))
	ann.patches(ref, 50, file[50:]).want(t, 409, "offset 0")
	ann.patches(ref, 0, noise(70), "Upload-Checksum", "sha1 AAAA").want(t, 460, "") // These must not pass for the lost ones.
	ann.patches(ref, ann.offset(ref), file).want(t, 204, "")
	ann.gets("/v1/files/"+ref, file)
}

func TestARepeatedPostGoesOnWithItsUpload(t *testing.T) {
	ann, file := serve(t, t.TempDir()).sharer(t, "ann"), noise(100)
	fields := []string{"Idempotency-Key", "1", "Upload-Length", "100"}
	ref := ann.asks("POST", "/v1/uploads", file[:40], fields...).want(t, 201, "").field("ref")
	for range 2 {
		if got := ann.asks("POST", "/v1/uploads", file, fields...).want(t, 201, ref).Header.Get("Upload-Offset"); got != "100" {
			t.Errorf("the offset is %s, want 100", got)
		}
	}
	ann.gets("/v1/files/"+ref, file)
	ann.asks("POST", "/v1/uploads", file, "Upload-Defer-Length", "1").want(t, 400, "Upload-Length")
}

func TestAPieceWithAWrongChecksumDoesNotCount(t *testing.T) {
	s, file := serve(t, t.TempDir()), noise(100)
	ann := s.sharer(t, "ann")
	ref, sum := ann.begins(len(file)), sha256.Sum256(file)
	checksum := []string{"Upload-Checksum", "sha256 " + base64.StdEncoding.EncodeToString(sum[:])}
	ann.patches(ref, 0, noise(100), checksum...).want(t, 460, "checksum")
	ann.patches(ref, 0, noise(101)).want(t, 413, "more than the 100 bytes")
	ann.patches(ref, 0, file, "Upload-Checksum", "crc32 AAAA").want(t, 400, "sha1 or sha256")
	ann.patches(ref, 0, file, "Tus-Resumable", "0.2.2").want(t, 412, "1.0.0")
	ann.patches(ref, 0, file, checksum...).want(t, 204, "")
	ann.gets("/v1/files/"+ref, file)
	s.hasProblem(t, "wrong_checksum")
}

func TestBadFilesAreRefusedAndLeaveNothing(t *testing.T) {
	s := serve(t, t.TempDir())
	ann := s.sharer(t, "ann")
	var tiny bytes.Buffer
	must(t, png.Encode(&tiny, image.NewGray(image.Rect(0, 0, 1, 1))))
	huge := tiny.Bytes()
	binary.BigEndian.PutUint64(huge[16:], 100_000<<32|100_000)
	binary.BigEndian.PutUint32(huge[29:], crc32.ChecksumIEEE(huge[12:29]))
	for _, c := range []struct {
		file, query string
		status      int
		sentence    string
	}{
		{"<script>alert(1)</script>", "filetype=image/png", 400, "not a whole picture"},
		{"<svg onload='alert(1)'/>", "filetype=image/svg%2Bxml", 400, "not a whole picture"},
		{"PK\x03\x04" + strings.Repeat("\x00", 1000), "filetype=image/jpeg", 400, "not a whole picture"},
		{string(snapshot(t, "")[:5000]), "", 400, "not a whole picture"},
		{"MZ", "filetype=video/mp4", 400, "not a whole sound or film"},
		{string(huge), "", 413, "too many pixels"},
		{"", "", 400, "empty"},
	} {
		ann.asks("POST", "/v1/uploads?"+c.query, []byte(c.file)).want(t, c.status, c.sentence)
	}
	s.hasProblem(t, "false_type")
	s.hasProblem(t, "too_many_pixels")
	s.hasFiles(t, 0)
	if list := ann.calls("Files.List", "{}"); strings.Contains(list.text, "used_bytes") {
		t.Errorf("refused files take space: %s", list.text)
	}

	// As a document it is only bytes, which no browser shows.
	got := ann.asks("GET", "/v1/files/"+ann.uploads(huge, "original&filename=../../../a%22%0D%0A.html"), nil)
	if h := got.Header; got.text != string(huge) || h.Get("Content-Type") != "application/octet-stream" ||
		h.Get("Content-Disposition") != `attachment; filename="a\".html"` || !strings.HasPrefix(h.Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("the document has %d bytes and the header %v", len(got.text), h)
	}
	s.hasProblem(t, "unsafe_name")
}

func TestProblemsAreCountedHoweverAnUploadBegins(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.policy.max_file_bytes=100")
	s.sharer(t, "ann").asks("POST", "/v1/uploads", noise(101)).want(t, 413, "")
	s.sharer(t, "ann").uploads(noise(9), "filename=../a")
	for _, address := range []string{s.HTTPURL(), s.WebSocketURL()} {
		for request, fits := range map[string]bool{`{"bytes":101}`: false, `{"bytes":9,"name":"../a"}`: true, `{"bytes":9,"name":"a"}`: true} {
			c := CallCmd{DoorFlags: s.as("ann", address), Method: "Files.Begin", Request: request, Timeout: patience}
			if err := c.run(strings.NewReader(""), io.Discard); (err == nil) != fits {
				t.Fatalf("%s at %s: %v", request, address, err)
			}
		}
	}
	for _, problem := range []string{"over_limit", "unsafe_name"} {
		if got := s.counted(t, "kith_files_problems_total", problem); got != 3 {
			t.Errorf("%s = %v, want 3", problem, got)
		}
	}
}

func TestOnePersonWithAThousandUploadsHarmsNobody(t *testing.T) {
	s := serve(t, t.TempDir())
	ann, bob := s.sharer(t, "ann"), s.sharer(t, "bob")
	var refs []string
	for range 1000 {
		if a := ann.asks("POST", "/v1/uploads", nil, "Upload-Length", "9"); a.StatusCode == 201 {
			refs = append(refs, a.field("ref"))
		} else {
			a.want(t, 413, "at most 50 unfinished uploads")
		}
	}
	for _, ref := range refs[:32] {
		ann.stalls(ref, 9, []byte("x"))
	}
	soon(t, "32 uploads stand still", func() bool { return s.counted(t, "kith_files_transfers", "") == 32 })
	ann.patches(refs[32], 0, noise(9)).want(t, 429, "too many files at once")
	s.hasProblem(t, "over_limit")
	s.hasProblem(t, "crowded")

	bob.uploads(noise(9), "")
	s.say(t, "ann", s.direct(t), "Messages go on.")
	for _, ref := range refs {
		ann.asks("DELETE", "/v1/uploads/"+ref, nil).want(t, 204, "")
	}
	soon(t, "the deleted uploads end", func() bool { return s.counted(t, "kith_files_transfers", "") == 0 })
	s.hasFiles(t, 1)
}

func TestUploadsThatBeganTogetherDoNotPassTheLimitOfTheTenant(t *testing.T) {
	s := serve(t, t.TempDir(), "tenants.demo.policy.tenant_file_bytes=150")
	ann := s.sharer(t, "ann")
	first, second := ann.begins(100), ann.begins(100)
	ann.patches(first, 0, noise(100)).want(t, 204, "")
	s.settled()
	ann.patches(second, 0, noise(100)).want(t, 413, "no more room")
	s.hasFiles(t, 1)
}

func TestUploadsLeaveTheRestOfTheDiskToMessages(t *testing.T) {
	dir := t.TempDir()
	s := serve(t, dir)
	ref := s.sharer(t, "ann").begins(9)
	s.end(t)

	var disk syscall.Statfs_t
	must(t, syscall.Statfs(dir, &disk))
	least := disk.Bavail * uint64(disk.Bsize) / 3 * 2
	if least > 1<<40 {
		t.Skip("this disk has more room than storage.min_free_bytes can keep")
	}
	s = serve(t, dir, fmt.Sprint("storage.min_free_bytes=", least))
	ann := s.sharer(t, "ann")
	ann.asks("POST", "/v1/uploads", noise(9)).want(t, 507, "no room for files")
	ann.patches(ref, 0, noise(9)).want(t, 507, "no room for files")
	s.hasProblem(t, "disk_full")
	if got := s.readiness(t); !strings.Contains(got, "uploads are refused") {
		t.Errorf("/readyz says %s, want a warning", got)
	}
	s.say(t, "ann", s.direct(t), "Messages go on.")
	s.end(t)

	serve(t, dir).sharer(t, "ann").patches(ref, 0, noise(9)).want(t, 204, "")
}

func TestAServerDoesNotStartWithFilesWhereItWouldNotDeleteThem(t *testing.T) {
	dir, elsewhere, secret := t.TempDir(), t.TempDir(), filepath.Join(t.TempDir(), "secret")
	s := serve(t, dir)
	ref := s.sharer(t, "ann").uploads([]byte("hers"), "")
	s.end(t)
	must(t, os.WriteFile(secret, []byte("secret"), 0o600))
	for _, settings := range [][]string{
		{"files.dir=" + elsewhere},
		{"files.s3.url=http://127.0.0.1:1", "files.s3.bucket=files", "files.s3.access_key=key", "files.s3.secret_key_file=" + secret},
	} {
		if _, err := tryToServe(t, dir, settings...); err == nil || !strings.Contains(err.Error(), "move them") {
			t.Fatalf("with %s: %v, want a refusal", settings[0], err)
		}
	}
	moved := filepath.Join(elsewhere, "moved")
	must(t, os.Rename(filepath.Join(dir, datadir.Files), moved))
	serve(t, dir, "files.dir="+moved).sharer(t, "ann").gets("/v1/files/"+ref, []byte("hers"))
}

func TestABucketThatDoesNotExistIsReportedBeforeTheFirstUpload(t *testing.T) {
	c := objectstest.S3(t)
	s := serve(t, t.TempDir(), "files.s3.url="+c.URL, "files.s3.bucket=another", "files.s3.access_key="+c.AccessKey, "files.s3.secret_key_file="+c.SecretKeyFile)
	soon(t, "/readyz names the cause", func() bool { return strings.Contains(s.readiness(t), "NoSuchBucket") })
}

func TestNothingIsLostOrKeptWhenS3IsAway(t *testing.T) {
	t.Parallel()
	s3, dir, file := objectstest.NewServer(t), t.TempDir(), noise(1<<20)
	c := s3.Config
	settings := []string{"files.s3.url=" + c.URL, "files.s3.bucket=" + c.Bucket, "files.s3.access_key=" + c.AccessKey, "files.s3.secret_key_file=" + c.SecretKeyFile}
	s := serve(t, dir, settings...)
	ann := s.sharer(t, "ann")
	old := ann.uploads(noise(100), "")

	s3.Stop()
	ref := ann.begins(len(file))
	ann.patches(ref, 0, file).want(t, 503, "try again later")
	ann.asks("GET", "/v1/files/"+old, nil).want(t, 503, "try again later")
	s.say(t, "ann", s.direct(t), "Messages go on.")
	if s.hasProblem(t, "store_down"); s.Depot.Warning() == nil {
		t.Error("/readyz has no warning")
	}
	ann.calls("Files.Delete", `{"ref":%q}`, old)
	for range 40 { // Some are on a shelf whose first deletion waits for S3.
		unfinished := ann.begins(9)
		ann.patches(unfinished, 0, noise(4)).want(t, 204, "")
		ann.calls("Files.Delete", `{"ref":%q}`, unfinished)
	}
	s.hasFiles(t, 2) // The upload that waits, and the note of how much of it counts.
	s.end(t)         // The deletion outlasts the server, too.

	s3.Start()
	s = serve(t, dir, settings...)
	ann = s.sharer(t, "ann")
	if offset := ann.offset(ref); offset != len(file)-1 {
		t.Fatalf("the offset is %d, want all but the last of %d bytes", offset, len(file))
	}
	ann.patches(ref, len(file)-1, file[len(file)-1:]).want(t, 204, "")
	ann.gets("/v1/files/"+ref, file)
	ann.asks("GET", "/v1/files/"+ref, nil, "Range", "bytes=1000-1099").want(t, 206, string(file[1000:1100]))
	soon(t, "the bucket has only the new file", func() bool { return len(filesIn(filepath.Join(s3.Dir, "1"))) == 1 })
	s.hasFiles(t, 0)
}
