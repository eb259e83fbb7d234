package objects_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"kith.example/storage/objects"
	"kith.example/storage/objects/objectstest"
)

func newBucket(t testing.TB, c objects.S3Config) objects.Store {
	s, err := objects.S3(c)
	must(t, err)
	return s
}

func TestS3_RecoversAfterOutage(t *testing.T) {
	server := objectstest.NewServer(t)
	server.Stop()
	s := newBucket(t, server.Config)
	if err := wantFailures(t, s); strings.Contains(fmt.Sprint(err), abc) {
		t.Errorf("the errors name the object: %v", err)
	}
	server.Start()
	put(t, s, abc, []byte("kept"))
	server.Stop()
	server.Start()
	put(t, s, name(1), []byte("over a connection that was closed"))
	if got := read(t, s, abc, 0, 4); string(got) != "kept" {
		t.Errorf("content = %q, want kept", got)
	}
}

func TestS3_TimesOutOnSilentServer(t *testing.T) {
	t.Parallel()
	const size = 32 << 20 // more than the kernel buffers
	server := objectstest.NewServer(t)
	s, err := objects.NewBucket(server.Config, 700*time.Millisecond)
	must(t, err)
	path := local(t, nil)
	must(t, os.Truncate(path, size))
	must(t, newBucket(t, server.Config).Put(t.Context(), name(1), path))
	r, err := s.Open(t.Context(), name(1), 0, size)
	must(t, err)
	defer r.Close()
	thaw := server.Freeze()
	_, readErr := io.Copy(io.Discard, r)
	for _, err := range []error{readErr, s.Put(t.Context(), name(2), path), wantFailures(t, s)} {
		if !strings.Contains(fmt.Sprint(err), "is not responding") {
			t.Errorf("error = %v, want one that says that the server is not responding", err)
		}
	}
	thaw()
	read(t, newBucket(t, server.Config), name(1), 0, 1) // The server has caught up.
	read(t, s, name(1), 0, 1)
}

func TestS3_SlowReadersBlockNoWrites(t *testing.T) {
	t.Parallel()
	s := newBucket(t, objectstest.S3(t))
	content := noise(20_000)
	put(t, s, abc, content)
	var readers []io.ReadCloser
	for range objects.MaxS3Readers {
		r, err := s.Open(t.Context(), abc, 0, int64(len(content)))
		must(t, err)
		defer r.Close()
		readers = append(readers, r)
	}
	if _, err := s.Open(t.Context(), abc, 0, 1); err == nil {
		t.Error("one reader more than MaxS3Readers was opened")
	}
	put(t, s, name(1), nil)
	must(t, s.Delete(t.Context(), name(1)))
	list(t, s)
	// This reader has now been idle for longer than the stall timeout.
	if got, err := io.ReadAll(readers[0]); err != nil || !bytes.Equal(got, content) {
		t.Errorf("the slow reader got %d bytes and %v, want all", len(got), err)
	}
	must(t, readers[0].Close())
	read(t, s, abc, 0, 1)
}

func TestS3_TruncatedBodyIsError(t *testing.T) {
	const size = 32 << 20
	server := objectstest.NewServer(t)
	s := newBucket(t, server.Config)
	path := local(t, nil)
	must(t, os.Truncate(path, size))
	must(t, s.Put(t.Context(), abc, path))
	r, err := s.Open(t.Context(), abc, 0, size)
	must(t, err)
	defer r.Close()
	server.Stop()
	if n, err := io.Copy(io.Discard, r); err == nil || errors.Is(err, objects.ErrDamaged) {
		t.Errorf("Read gave %d bytes and %v, want a failure of the connection", n, err)
	}
}

func TestS3_ErrorsContainNoSecrets(t *testing.T) {
	good := objectstest.S3(t)
	wrongSecret := good
	wrongKey := good
	wrongBucket := good
	wrongSecret.SecretKeyFile = local(t, []byte(objectstest.Secret+"2"))
	must(t, os.Chmod(wrongSecret.SecretKeyFile, 0o600))
	wrongKey.AccessKey += "2"
	wrongBucket.Bucket += "2"
	for code, c := range map[string]objects.S3Config{"SignatureDoesNotMatch": wrongSecret, "InvalidAccessKeyId": wrongKey, "NoSuchBucket": wrongBucket} {
		text := fmt.Sprint(wantFailures(t, newBucket(t, c)))
		if strings.Count(text, code) != 4 || strings.Contains(text, objectstest.Secret) || strings.Contains(text, good.AccessKey) {
			t.Errorf("errors = %s, want four times %s and no key", text, code)
		}
	}
}

func TestS3_VirtualHosted(t *testing.T) {
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/"+abc {
			http.Error(w, "<Error><Code>PathStyleDomainForbidden</Code></Error>", http.StatusForbidden)
		}
	}))
	defer store.Close()
	file := local(t, []byte("secret"))
	must(t, os.Chmod(file, 0o600))
	c := objects.S3Config{URL: store.URL, Bucket: "127", AccessKey: "key", SecretKeyFile: file}
	if err := newBucket(t, c).Put(t.Context(), abc, file); !strings.Contains(fmt.Sprint(err), "virtual_hosted = true") {
		t.Errorf("with the bucket in the path: error = %v, want one that names virtual_hosted", err)
	}
	// The bucket and the endpoint together form the store's address, so the test needs no DNS.
	c.URL = strings.Replace(store.URL, "127.", "", 1)
	c.VirtualHosted = true
	must(t, newBucket(t, c).Put(t.Context(), abc, file))
}

func TestS3_UsesOnlyItsPrefix(t *testing.T) {
	server := objectstest.NewServer(t)
	c := server.Config
	c.Prefix = "one/"
	put(t, newBucket(t, c), abc, []byte("a"))
	if _, err := os.Stat(filepath.Join(server.Dir, "one", abc)); err != nil {
		t.Error(err)
	}
	if got := list(t, newBucket(t, server.Config)); len(got) != 0 {
		t.Errorf("the store without a prefix has %v", got)
	}
}

func TestS3_ValidateOmitsValues(t *testing.T) {
	secret := local(t, []byte("hush\n"))
	must(t, os.Chmod(secret, 0o600))
	good := objects.S3Config{URL: "https://s3.example.com/", Bucket: "kith", Prefix: "a/b", AccessKey: "key", SecretKeyFile: secret}
	newBucket(t, good)
	empty := local(t, nil)
	must(t, os.Chmod(empty, 0o600))
	for _, c := range []struct {
		change func(*objects.S3Config)
		want   string
	}{
		{func(c *objects.S3Config) { c.URL = "" }, "url must"},
		{func(c *objects.S3Config) { c.URL = "s3.example.com" }, "url must"},
		{func(c *objects.S3Config) { c.URL = "ftp://s3.example.com" }, "url must"},
		{func(c *objects.S3Config) { c.URL = "https://key:hush@s3.example.com" }, "url must"},
		{func(c *objects.S3Config) { c.URL = "https://key:hush%@s3.example.com" }, "url must"},
		{func(c *objects.S3Config) { c.URL = "https://s3.example.com/kith" }, "url must"},
		{func(c *objects.S3Config) { c.URL = "https://s3.example.com?hush" }, "url must"},
		{func(c *objects.S3Config) {
			c.URL = "http://192.0.2.1"
			c.VirtualHosted = true
		}, "virtual_hosted requires"},
		{func(c *objects.S3Config) { c.Bucket = "hush/" }, "bucket must"},
		{func(c *objects.S3Config) { c.Prefix = "a/../hush" }, "prefix must"},
		{func(c *objects.S3Config) { c.Prefix = "/a" }, "prefix must"},
		{func(c *objects.S3Config) { c.AccessKey = "" }, "access_key is required"},
		{func(c *objects.S3Config) { c.SecretKeyFile = "" }, "secret_key_file is required"},
		{func(c *objects.S3Config) { c.SecretKeyFile = "hush" }, "no such file"},
		{func(c *objects.S3Config) { c.SecretKeyFile = local(t, []byte("hush")) }, "other users"},
		{func(c *objects.S3Config) { c.SecretKeyFile = empty }, "empty"},
		{func(c *objects.S3Config) { *c = objects.S3Config{} }, "not configured"},
	} {
		bad := good
		c.change(&bad)
		if _, err := objects.S3(bad); !strings.Contains(fmt.Sprint(err), c.want) || strings.Contains(fmt.Sprint(err), "hush") {
			t.Errorf("%+v gives %v, want %q and no value", bad, err, c.want)
		}
	}
	if none := (objects.S3Config{}); none.Set() || none.Validate() != nil || !good.Set() {
		t.Error("no settings must be valid and not set, and others set")
	}
}

// BenchmarkS3 shows that the memory for an object does not depend on its size.
func BenchmarkS3(b *testing.B) {
	s := newBucket(b, objectstest.S3(b))
	for _, size := range []int64{4 << 10, 200 << 20} {
		path := local(b, nil)
		must(b, os.Truncate(path, size))
		b.Run(fmt.Sprint("Put/bytes=", size), func(b *testing.B) {
			b.SetBytes(size)
			for b.Loop() {
				must(b, s.Put(b.Context(), abc, path))
			}
		})
		b.Run(fmt.Sprint("Open/bytes=", size), func(b *testing.B) {
			b.SetBytes(size)
			for b.Loop() {
				r, err := s.Open(b.Context(), abc, 0, size)
				must(b, err)
				_, err = io.Copy(io.Discard, r)
				must(b, errors.Join(err, r.Close()))
			}
		})
	}
}
