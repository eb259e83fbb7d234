package objectstest

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"kith.example/storage/objects"
)

// EnableVersioning restarts the server, and makes its bucket keep overwritten and deleted objects.
func (s *Server) EnableVersioning() {
	s.t.Helper()
	dir := filepath.Join(s.root, "versions")
	s.must(os.Mkdir(dir, 0o700))
	s.Stop()
	s.options = []string{"--versioning-dir", dir}
	s.Start()
	s.must(s.client().EnableVersioning(s.t.Context(), s.Config.Bucket))
}

// Versions returns the key of each version and delete marker in the bucket.
func (s *Server) Versions() (keys []string) {
	s.t.Helper()
	for v := range s.client().ListObjectsIter(s.t.Context(), s.Config.Bucket, minio.ListObjectsOptions{Recursive: true, WithVersions: true}) {
		s.must(v.Err)
		keys = append(keys, v.Key)
	}
	return keys
}

// Denying returns the settings for a proxy that denies requests with a query parameter, as a bucket policy would.
// Listing versions has the parameter "versions", and deleting one has "versionId".
func (s *Server) Denying(parameter string) objects.S3Config {
	forward := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { // It keeps the signed Host header.
		r.Out.URL.Scheme = "http"
		r.Out.URL.Host = strings.TrimPrefix(s.Config.URL, "http://")
	}}
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has(parameter) {
			http.Error(w, "<Error><Code>AccessDenied</Code></Error>", http.StatusForbidden)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	s.t.Cleanup(proxy.Close)
	c := s.Config
	c.URL = proxy.URL
	return c
}

func (s *Server) client() *minio.Client {
	client, err := minio.New(strings.TrimPrefix(s.Config.URL, "http://"), &minio.Options{
		Creds:  credentials.NewStaticV4(s.Config.AccessKey, Secret, ""),
		Region: "us-east-1",
	})
	s.must(err)
	return client
}
