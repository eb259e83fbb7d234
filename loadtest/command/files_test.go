package command

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

func (s *testServer) loadTarget(t *testing.T) *loadtest.Server {
	t.Helper()
	flags := loadFlags{DataDir: s.Dir, Addr: s.WebSocketAddr(), Internal: s.InternalPort.Addr().String(), Set: []string{"tenants.demo.profile=bench"}}
	server, err := flags.running()
	must(t, err)
	return server
}

func TestLoadFiles_MeasuresDocumentsAndImages(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Parallel()
	for _, images := range []bool{false, true} {
		s := startServer(t, t.TempDir())
		server := s.loadTarget(t)
		server.HTTP = s.HTTPURL()
		plan := loadtest.Plan{Kind: "files", Users: 4, Size: 100_000, Images: images, Width: 400, Stored: 40, Duration: 200 * time.Millisecond}
		report, err := features.Files(t.Context(), server, plan)
		must(t, err)
		wantObjectiveFigures(t, "files", report)
		var table bytes.Buffer
		must(t, report.WriteTable(&table, false))
		if r := report.Details.(*features.FilesReport); r.Files == 0 || r.TextP50Ms == nil || r.PeakRSS == nil ||
			!strings.Contains(table.String(), "was downloaded and matched its upload") {
			t.Errorf("the report is\n%s", table.String())
		}
		s.AwaitSettled()
		if done, err := s.checkFiles(); err != nil || done.Young > 0 || done.Objects != report.Details.(*features.FilesReport).Files+40 {
			t.Errorf("after %d files and 40 more the server has %+v, want each to differ from all others", report.Details.(*features.FilesReport).Files, done)
		}
	}
}

func TestLoadFiles_DetectsWrongByte(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	to, err := url.Parse(s.HTTPURL())
	must(t, err)
	proxy := httputil.NewSingleHostReverseProxy(to)
	proxy.ModifyResponse = func(resp *http.Response) error {
		body, err := io.ReadAll(resp.Body)
		if resp.Request.Method == http.MethodGet {
			body[len(body)-1]++
		}
		resp.Body = io.NopCloser(bytes.NewReader(body))
		return err
	}
	between := httptest.NewServer(proxy)
	defer between.Close()
	server := s.loadTarget(t)
	server.HTTP = between.URL
	if _, err := features.Files(t.Context(), server, loadtest.Plan{
		Users:    2,
		Size:     100_000,
		Duration: time.Second,
	}); err == nil || !strings.Contains(err.Error(), "does not match the upload") {
		t.Errorf("the error is %v, want the wrong byte", err)
	}
}
