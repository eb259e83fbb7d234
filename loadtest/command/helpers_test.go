package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"kith.example/internal/cli"
	"kith.example/internal/server/servertest"
	"kith.example/internal/service/files"
)

// testServer adds this package's helpers to a server.
type testServer struct{ *servertest.Server }

// startServer starts a server with additional KEY=VALUE settings. It stops when the test ends.
func startServer(t testing.TB, dir string, set ...string) *testServer {
	t.Helper()
	s, err := servertest.Start(t, servertest.Config(t, dir, set...))
	must(t, err)
	return &testServer{s}
}

func (s *testServer) adminFlags() cli.AdminFlags {
	return cli.AdminFlags{Addr: s.InternalPort.Addr().String()}
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// checkFiles runs kith files check.
func (s *testServer) checkFiles() (report files.CheckResult, err error) {
	var out bytes.Buffer
	err = (&cli.FilesCheckCmd{AdminFlags: s.adminFlags(), JSON: true}).Execute(&out)
	err = errors.Join(err, json.Unmarshal(out.Bytes(), &report))
	return report, err
}
