package server_test

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"image"
	"image/jpeg"
	"image/png"
	"io"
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

	"kith.example/internal/cli"
	"kith.example/internal/datadir"
	"kith.example/internal/server/servertest"
	"kith.example/storage/objects/objectstest"
)

// upload stores a file with one request, and returns its ref.
func (p httpClient) upload(file []byte, query string) string {
	p.t.Helper()
	return p.request("POST", "/v1/uploads?"+query, file).Want(p.t, 201, "").Field("ref")
}

// beginUpload creates an upload, and returns its ref.
func (p httpClient) beginUpload(length int) string {
	p.t.Helper()
	return p.request("POST", "/v1/uploads", nil, "Upload-Length", strconv.Itoa(length)).Want(p.t, 201, "").Field("ref")
}

func (p httpClient) patch(ref string, offset int, piece []byte, fields ...string) servertest.Response {
	p.t.Helper()
	return p.request("PATCH", "/v1/uploads/"+ref, piece,
		append(fields, "Upload-Offset", strconv.Itoa(offset), "Content-Type", "application/offset+octet-stream")...)
}

// stallUpload starts a PATCH request that declares length bytes, but sends only part.
func (p httpClient) stallUpload(ref string, length int, part []byte) net.Conn {
	p.t.Helper()
	c, err := net.Dial("tcp", strings.TrimPrefix(p.url, "http://"))
	must(p.t, err)
	p.t.Cleanup(func() { _ = c.Close() }) // The test may have closed it.
	_, err = fmt.Fprintf(c, "PATCH /v1/uploads/%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\nUpload-Offset: 0\r\n"+
		"Content-Type: application/offset+octet-stream\r\nContent-Length: %d\r\n\r\n%s", ref, p.headers[1], length, part)
	must(p.t, err)
	return c
}

func (p httpClient) offset(ref string) int {
	p.t.Helper()
	n, err := strconv.Atoi(p.request("HEAD", "/v1/uploads/"+ref, nil).Want(p.t, 200, "").Header.Get("Upload-Offset"))
	must(p.t, err)
	return n
}

func (p httpClient) wantFile(path string, want []byte) {
	p.t.Helper()
	if got := p.request("GET", path, nil); got.StatusCode != 200 || got.Text != string(want) {
		p.t.Fatalf("GET = %d and %d bytes (%.80q), want the %d of the file", got.StatusCode, len(got.Text), got.Text, len(want))
	}
}

// jpegWithMetadata returns a JPEG that contains secret both in a comment and after the end of the image.
func jpegWithMetadata(t *testing.T, secret string) []byte {
	pixels := image.NewGray(image.Rect(0, 0, 1600, 400))
	copy(pixels.Pix, randomBytes(len(pixels.Pix)))
	var b bytes.Buffer
	must(t, jpeg.Encode(&b, pixels, nil))
	return slices.Concat(b.Bytes()[:2], []byte{0xFF, 0xFE, 0, byte(2 + len(secret))}, []byte(secret), b.Bytes()[2:], []byte(secret))
}

func (s *testServer) wantFileProblem(t *testing.T, problem string) {
	t.Helper()
	if s.metric(t, "kith_files_problems_total", problem) == 0 {
		t.Errorf("no metric counts %s", problem)
	}
}

func (s *testServer) awaitFileCount(t *testing.T, n int) {
	t.Helper()
	servertest.Eventually(t, fmt.Sprint("the disk has ", n, " files"), func() bool { return len(filesIn(s.Config.FilesDir())) == n })
}

func TestUploads_Resume(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := randomBytes(1 << 20)
	s := startServer(t, dir)
	ann := s.clientFor(t, "ann")
	ref := ann.beginUpload(len(file))

	// The server cannot tell that this connection is dead. The next request must not wait for the stalled request.
	ann.stallUpload(ref, len(file), file[:300<<10])
	servertest.Eventually(t, "the bytes arrive", func() bool { return s.metric(t, "kith_files_received_bytes_total", "") >= 256<<10 })
	offset := ann.offset(ref)
	if offset < 256<<10 || offset > 300<<10 {
		t.Fatalf("the offset is %d, want what has arrived", offset)
	}
	ann.patch(ref, offset+1, file[offset+1:offset+9]).Want(t, 409, "resume at offset")
	ann.patch(ref, offset, file[offset:500<<10]).Want(t, 204, "")

	// After a power failure, the file may contain garbage after the acknowledged bytes.
	s.Close(t)
	appendToFile(t, filesIn(s.Config.FilesDir())[0], randomBytes(900<<10))
	s = startServer(t, dir)
	ann = s.clientFor(t, "ann")
	offset = ann.offset(ref)
	if offset != 500<<10 {
		t.Fatalf("after a restart the offset is %d, want %d", offset, 500<<10)
	}
	ann.request("GET", "/v1/files/"+ref, nil).Want(t, 409, "not finished uploading")
	s.clientFor(t, "bob").patch(ref, offset, file[offset:offset+9]).Want(t, 404, "the file does not exist")
	ann.patch(ref, offset, file[offset:]).Want(t, 204, "")
	ann.wantFile("/v1/files/"+ref, file)
	offset = ann.offset(ref)
	if offset != len(file) {
		t.Errorf("at the end the offset is %d, want %d", offset, len(file))
	}
	s.awaitFileCount(t, 1)
}

func TestUploads_TimeOutWhenStalledAndResume(t *testing.T) {
	t.Parallel()
	withGrowingTimeout(t, func(timeout time.Duration) error {
		cfg := servertest.Config(t, t.TempDir())
		file := randomBytes(100)
		cfg.Files.UploadStallTimeout = timeout
		s, err := startWithConfig(t, cfg)
		must(t, err)
		ann := s.clientFor(t, "ann")
		ref := ann.beginUpload(len(file))
		c := ann.stallUpload(ref, len(file), file[:40])
		must(t, c.SetReadDeadline(time.Now().Add(2*time.Minute)))
		resp, err := http.ReadResponse(bufio.NewReader(c), nil)
		must(t, err)
		servertest.ReadResponse(t, resp).Want(t, 408, "too slowly")
		s.wantFileProblem(t, "stalled")

		rest := ann.patch(ref, 40, file[40:])
		if rest.StatusCode == 408 || rest.StatusCode == 409 { // The server has not read one of the parts in time.
			return fmt.Errorf("PATCH = %d %s, want 204", rest.StatusCode, rest.Text)
		}
		rest.Want(t, 204, "")
		ann.wantFile("/v1/files/"+ref, file)
		return nil
	})
}

func TestUploads_RestartIfBytesAreLost(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	file := randomBytes(100)
	ann := s.clientFor(t, "ann")
	ref := ann.beginUpload(len(file))
	ann.patch(ref, 0, file[:50]).Want(t, 204, "")
	must(t, os.Truncate(filesIn(s.Config.FilesDir())[0], 20))
	ann.patch(ref, 50, file[50:]).Want(t, 409, "offset 0")
	// These rejected bytes must not be mistaken for the lost bytes.
	ann.patch(ref, 0, randomBytes(70), "Upload-Checksum", "sha1 AAAA").Want(t, 460, "")
	ann.patch(ref, ann.offset(ref), file).Want(t, 204, "")
	ann.wantFile("/v1/files/"+ref, file)
}

func TestUploads_RepeatedPostResumes(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	file := randomBytes(100)
	fields := []string{"Idempotency-Key", "1", "Upload-Length", "100"}
	ref := ann.request("POST", "/v1/uploads", file[:40], fields...).Want(t, 201, "").Field("ref")
	for range 2 {
		if got := ann.request("POST", "/v1/uploads", file, fields...).Want(t, 201, ref).Header.Get("Upload-Offset"); got != "100" {
			t.Errorf("the offset is %s, want 100", got)
		}
	}
	ann.wantFile("/v1/files/"+ref, file)
	ann.request("POST", "/v1/uploads", file, "Upload-Defer-Length", "1").Want(t, 400, "Upload-Length")
}

func TestUploads_RejectWrongChecksum(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	file := randomBytes(100)
	ann := s.clientFor(t, "ann")
	ref := ann.beginUpload(len(file))
	sum := sha256.Sum256(file)
	checksum := []string{"Upload-Checksum", "sha256 " + base64.StdEncoding.EncodeToString(sum[:])}
	ann.patch(ref, 0, randomBytes(100), checksum...).Want(t, 460, "checksum")
	ann.patch(ref, 0, randomBytes(101)).Want(t, 413, "declared size of 100 bytes")
	ann.patch(ref, 0, file, "Upload-Checksum", "crc32 AAAA").Want(t, 400, "sha1 or sha256")
	ann.patch(ref, 0, file, "Tus-Resumable", "0.2.2").Want(t, 412, "1.0.0")
	ann.patch(ref, 0, file, checksum...).Want(t, 204, "")
	ann.wantFile("/v1/files/"+ref, file)
	s.wantFileProblem(t, "wrong_checksum")
}

func TestUploads_RejectInvalidFiles(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann := s.clientFor(t, "ann")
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
		{"<script>alert(1)</script>", "filetype=image/png", 400, "this image is not a valid"},
		{"<svg onload='alert(1)'/>", "filetype=image/svg%2Bxml", 400, "this image is not a valid"},
		{"PK\x03\x04" + strings.Repeat("\x00", 1000), "filetype=image/jpeg", 400, "this image is not a valid"},
		{string(jpegWithMetadata(t, "")[:5000]), "", 400, "this image is not a valid"},
		{"MZ", "filetype=video/mp4", 400, "audio or video format is not supported"},
		{"II*\x00\x08\x00\x00\x00", "filetype=text/plain", 400, "location data that cannot be removed"},
		{string(huge), "", 413, "this image has too many pixels"},
		{"", "", 400, "empty"},
	} {
		ann.request("POST", "/v1/uploads?"+c.query, []byte(c.file)).Want(t, c.status, c.sentence)
	}
	s.wantFileProblem(t, "false_type")
	s.wantFileProblem(t, "too_many_pixels")
	s.awaitFileCount(t, 0)
	if list := ann.call("Files.List", "{}"); strings.Contains(list.Text, "used_bytes") {
		t.Errorf("refused files take space: %s", list.Text)
	}

	// Uploaded as a document, the file is served as an opaque attachment that browsers do not render.
	got := ann.request("GET", "/v1/files/"+ann.upload(huge, "original&filename=../../../a%22%0D%0A.html"), nil)
	if h := got.Header; got.Text != string(huge) || h.Get("Content-Type") != "application/octet-stream" ||
		h.Get("Content-Disposition") != `attachment; filename="a\".html"` || !strings.HasPrefix(h.Get("Content-Security-Policy"), "sandbox") {
		t.Errorf("the document has %d bytes and the header %v", len(got.Text), h)
	}
	s.wantFileProblem(t, "unsafe_name")
}

func TestUploads_StripLocationWhateverTheDeclaredType(t *testing.T) {
	t.Parallel()
	ann := startServer(t, t.TempDir()).clientFor(t, "ann")
	for _, c := range []struct{ name, declared, served, metadata string }{
		{"gps.heic", "image/heic", "application/octet-stream", "MM\x00*"},
		{"gps.avif", "image/avif", "application/octet-stream", "MM\x00*"},
		{"gps.webm", "video/webm", "video/webm", "+12.3456"},
		{"located/voice.aac", "audio/aac", "audio/aac", "48.8584"},
		{"located/voice.mp3", "audio/mpeg", "audio/mpeg", "48.8584"},
		{"located/voice.opus", "audio/ogg", "audio/ogg", "48.8584"},
	} {
		file, err := os.ReadFile("../../internal/media/testdata/" + c.name)
		must(t, err)
		for _, declared := range []string{c.declared, "", "application/pdf"} {
			got := ann.request("GET", "/v1/files/"+ann.upload(file, "filetype="+declared), nil)
			if served := got.Header.Get("Content-Type"); served != c.served || strings.Contains(got.Text, c.metadata) {
				t.Errorf("%s as %q is served as %s, want %s without %q", c.name, declared, served, c.served, c.metadata)
			}
		}
		ann.request("GET", "/v1/files/"+ann.upload(file, "original"), nil).Want(t, 200, c.metadata)
	}
}

func TestUploads_CountProblemsOnEveryTransport(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.max_file_bytes=100")
	s.clientFor(t, "ann").request("POST", "/v1/uploads", randomBytes(101)).Want(t, 413, "")
	s.clientFor(t, "ann").upload(randomBytes(9), "filename=../a")
	for _, address := range []string{s.HTTPURL(), s.WebSocketURL()} {
		for request, fits := range map[string]bool{`{"bytes":101}`: false, `{"bytes":9,"name":"../a"}`: true, `{"bytes":9,"name":"a"}`: true} {
			c := cli.CallCmd{ClientFlags: s.userFlags("ann", address), Method: "Files.Begin", Request: request, Timeout: servertest.Timeout}
			if err := c.Execute(strings.NewReader(""), io.Discard); (err == nil) != fits {
				t.Fatalf("%s at %s: %v", request, address, err)
			}
		}
	}
	for _, problem := range []string{"over_limit", "unsafe_name"} {
		if got := s.metric(t, "kith_files_problems_total", problem); got != 3 {
			t.Errorf("%s = %v, want 3", problem, got)
		}
	}
}

func TestUploads_AreLimitedPerUser(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	s := startServer(t, t.TempDir())
	ann, bob := s.clientFor(t, "ann"), s.clientFor(t, "bob")
	var refs []string
	for range 1000 {
		if a := ann.request("POST", "/v1/uploads", nil, "Upload-Length", "9"); a.StatusCode == 201 {
			refs = append(refs, a.Field("ref"))
		} else {
			a.Want(t, 413, "at most 50 unfinished uploads")
		}
	}
	for _, ref := range refs[:32] {
		ann.stallUpload(ref, 9, []byte("x"))
	}
	servertest.Eventually(t, "32 uploads stand still", func() bool { return s.metric(t, "kith_files_transfers", "") == 32 })
	ann.patch(refs[32], 0, randomBytes(9)).Want(t, 429, "too many files at once")
	s.wantFileProblem(t, "over_limit")
	s.wantFileProblem(t, "crowded")

	bob.upload(randomBytes(9), "")
	s.SendText(t, "ann", s.OpenDirect(t), "Messages go on.")
	for _, ref := range refs {
		ann.request("DELETE", "/v1/uploads/"+ref, nil).Want(t, 204, "")
	}
	servertest.Eventually(t, "the deleted uploads end", func() bool { return s.metric(t, "kith_files_transfers", "") == 0 })
	s.awaitFileCount(t, 1)
}

func TestUploads_ReserveDiskForMessages(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := startServer(t, dir)
	ref := s.clientFor(t, "ann").beginUpload(9)
	s.Close(t)

	var disk syscall.Statfs_t
	must(t, syscall.Statfs(dir, &disk))
	least := disk.Bavail * uint64(disk.Bsize) / 3 * 2
	if least > 1<<40 {
		t.Skip("this disk has more room than storage.min_free_bytes can keep")
	}
	s = startServer(t, dir, fmt.Sprint("storage.min_free_bytes=", least))
	ann := s.clientFor(t, "ann")
	ann.request("POST", "/v1/uploads", randomBytes(9)).Want(t, 507, "out of disk space")
	ann.patch(ref, 0, randomBytes(9)).Want(t, 507, "out of disk space")
	s.wantFileProblem(t, "disk_full")
	if got := s.readiness(t); !strings.Contains(got, "uploads are being rejected") {
		t.Errorf("/readyz says %s, want a warning", got)
	}
	s.SendText(t, "ann", s.OpenDirect(t), "Messages go on.")
	s.Close(t)

	startServer(t, dir).clientFor(t, "ann").patch(ref, 0, randomBytes(9)).Want(t, 204, "")
}

func TestFileStore_RefusesFilesLeftInOldLocation(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	elsewhere := t.TempDir()
	s := startServer(t, dir)
	ref := s.clientFor(t, "ann").upload([]byte("hers"), "")
	s.Close(t)
	_, err := tryStartServer(t, dir, "files.dir="+elsewhere)
	servertest.WantError(t, "another files.dir", err, "move the files")
	moved := filepath.Join(elsewhere, "moved")
	must(t, os.Rename(filepath.Join(dir, datadir.Files), moved))
	startServer(t, dir, "files.dir="+moved).clientFor(t, "ann").wantFile("/v1/files/"+ref, []byte("hers"))
}

func TestFileStore_ReportsMissingBucket(t *testing.T) {
	t.Parallel()
	c := objectstest.S3(t)
	s := startServer(t, t.TempDir(), "files.s3.url="+c.URL, "files.s3.bucket=another",
		"files.s3.access_key="+c.AccessKey, "files.s3.secret_key_file="+c.SecretKeyFile)
	servertest.Eventually(t, "/readyz names the cause", func() bool { return strings.Contains(s.readiness(t), "NoSuchBucket") })
}

func TestFileStore_SurvivesS3Outage(t *testing.T) {
	t.Parallel()
	s3 := objectstest.NewServer(t)
	dir := t.TempDir()
	file := randomBytes(1 << 20)
	c := s3.Config
	settings := []string{
		"files.s3.url=" + c.URL,
		"files.s3.bucket=" + c.Bucket,
		"files.s3.access_key=" + c.AccessKey,
		"files.s3.secret_key_file=" + c.SecretKeyFile,
	}
	s := startServer(t, dir, settings...)
	ann := s.clientFor(t, "ann")
	old := ann.upload(randomBytes(100), "")

	s3.Stop()
	ref := ann.beginUpload(len(file))
	ann.patch(ref, 0, file).Want(t, 503, "try again later")
	ann.request("GET", "/v1/files/"+old, nil).Want(t, 503, "try again later")
	s.SendText(t, "ann", s.OpenDirect(t), "Messages go on.")
	s.wantFileProblem(t, "store_down")
	if s.Files.Warning() == nil {
		t.Error("/readyz has no warning")
	}
	ann.call("Files.Delete", `{"ref":%q}`, old)
	for range 40 { // Some of these uploads share a blob index shard with the deletion that is waiting for S3.
		unfinished := ann.beginUpload(9)
		ann.patch(unfinished, 0, randomBytes(4)).Want(t, 204, "")
		ann.call("Files.Delete", `{"ref":%q}`, unfinished)
	}
	s.awaitFileCount(t, 2) // The pending upload, and the file that records its offset.
	s.Close(t)             // The pending deletion must also survive a restart.

	s3.Start()
	s = startServer(t, dir, settings...)
	ann = s.clientFor(t, "ann")
	if offset := ann.offset(ref); offset != len(file)-1 {
		t.Fatalf("the offset is %d, want all but the last of %d bytes", offset, len(file))
	}
	ann.patch(ref, len(file)-1, file[len(file)-1:]).Want(t, 204, "")
	ann.wantFile("/v1/files/"+ref, file)
	ann.request("GET", "/v1/files/"+ref, nil, "Range", "bytes=1000-1099").Want(t, 206, string(file[1000:1100]))
	servertest.Eventually(t, "the bucket has only the new file", func() bool { return len(filesIn(filepath.Join(s3.Dir, "1"))) == 1 })
	s.awaitFileCount(t, 0)
}
