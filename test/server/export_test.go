package server_test

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"kith.example/actors/entity"
	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
)

// downloadExport calls GET /v1/export as a user.
func (s *testServer) downloadExport(t *testing.T, user string) (status int, body []byte) {
	t.Helper()
	token := s.DeviceToken(t, user, "cli", 0)
	r, err := http.NewRequest(http.MethodGet, s.HTTPURL()+"/v1/export", nil)
	must(t, err)
	r.Header.Set("Authorization", "Bearer "+token)
	resp, err := servertest.HTTPClient.Do(r)
	must(t, err)
	body, err = io.ReadAll(resp.Body)
	must(t, err)
	must(t, resp.Body.Close())
	return resp.StatusCode, body
}

// unzip returns the concatenated contents of all files in a ZIP archive.
func unzip(t *testing.T, file []byte) string {
	t.Helper()
	z, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	must(t, err)
	var all strings.Builder
	for _, f := range z.File {
		r, err := f.Open()
		must(t, err)
		_, err = io.Copy(&all, r)
		must(t, err)
	}
	return all.String()
}

func TestExport_ByUser(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	s.SendText(t, "bob", s.OpenDirect(t), "a secret of two")
	if status, body := s.downloadExport(t, "ann"); status != http.StatusNotFound {
		t.Errorf("without Accounts.Export: %d %s, want 404", status, body)
	}
	s.MustCall(t, "ann", "Accounts.Export", `{"request_id":"1"}`, &struct{}{})
	status, file := s.downloadExport(t, "ann")
	if status != http.StatusOK || !strings.Contains(unzip(t, file), "a secret of two") {
		t.Errorf("the copy is not there: %d, %d bytes", status, len(file))
	}
	s.MustCall(t, "ann", "Accounts.StopExport", `{"request_id":"2"}`, &struct{}{})
	if status, body := s.downloadExport(t, "ann"); status != http.StatusNotFound {
		t.Errorf("after Accounts.StopExport: %d %s, want 404", status, body)
	}
}

func TestExport_PagesThroughFiles(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "tenants.demo.policy.page_items=10")
	ann := s.clientFor(t, "ann")
	for i := range 11 {
		ann.upload(fmt.Append(nil, "canary ", i), "")
	}
	ann.call("Accounts.Export", "{}")
	if _, body := s.downloadExport(t, "ann"); strings.Count(unzip(t, body), "canary") != 11 {
		t.Errorf("the export has %d of 11 files", strings.Count(unzip(t, body), "canary"))
	}
}

// The operator can export a user's data, for an authority or for a user without a device. The log records the export
// but none of its content.
func TestExport_ByOperator(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir())
	var log bytes.Buffer
	s.Operator.Log = slog.New(slog.NewTextHandler(&log, nil))
	s.SendText(t, "bob", s.OpenDirect(t), "a secret of two")
	path := filepath.Join(t.TempDir(), "ann.zip")
	command := cli.ExportCmd{AdminFlags: s.adminFlags(), User: "ann", Path: path, Language: "ru"}
	for _, silent := range []bool{true, false} {
		command.Silent = silent
		must(t, command.Execute(io.Discard))
		file, err := os.ReadFile(path)
		must(t, err)
		if !strings.Contains(unzip(t, file), "a secret of two") {
			t.Error("the copy has no messages")
		}
		must(t, os.Remove(path))
		told, err := s.Call("ann", "Accounts.GetExport", "{}")
		must(t, err)
		if strings.Contains(told, "operator_at") == silent {
			t.Errorf("silent: %v, and the devices get %s", silent, told)
		}
	}
	if !strings.Contains(log.String(), "operator is exporting") || strings.Contains(log.String(), "secret") || strings.Contains(log.String(), "ann") {
		t.Errorf("the log has %s", log.String())
	}
	command.User = "nobody"
	if err := command.Execute(io.Discard); err == nil || !strings.Contains(err.Error(), "user nobody was not found") {
		t.Errorf("for somebody who is not here: %v", err)
	}
	if _, err := os.Stat(path); err == nil {
		t.Error("there is a file for somebody who is not here")
	}
}

// If an erasure interrupts an export, neither the user nor the operator may get a file that looks complete.
func TestExport_EndsOnErasure(t *testing.T) {
	t.Parallel()
	for name, export := range map[string]func(*testServer, io.Writer, entity.Caller) error{
		"the person": func(s *testServer, to io.Writer, who entity.Caller) error {
			return s.Archiver.Export(to, who, "en", func() error { return nil })
		},
		"the operator": func(s *testServer, to io.Writer, who entity.Caller) error {
			return s.Operator.Export(to, who, "en")
		},
	} {
		s := startServer(t, t.TempDir())
		for i := range 30 { // Enough groups that the export starts writing before it reads the last group.
			var group struct {
				ID json.Number `json:"conversation_id"`
			}
			s.MustCall(t, "ann", "Groups.Create", fmt.Sprintf(`{"request_id":"g%d","name":"team"}`, i), &group)
			s.SendText(t, "ann", group.ID, "hello")
		}
		s.MustCall(t, "ann", "Accounts.Export", `{"request_id":"1"}`, &struct{}{})
		who, err := s.Operator.Person("demo", "ann")
		must(t, err)
		r, w := io.Pipe()
		go func() { _ = w.CloseWithError(export(s, w, who)) }() // CloseWithError never fails.
		_, err = r.Read(make([]byte, 1))
		must(t, err)
		s.erase(t, "ann")
		if _, err := io.ReadAll(r); err == nil {
			t.Errorf("%s gets a copy that looks whole", name)
		}
		if status, body := s.downloadExport(t, "ann"); status != http.StatusUnauthorized {
			t.Errorf("a download after the erasure: %d %s, want 401", status, body)
		}
	}
}
