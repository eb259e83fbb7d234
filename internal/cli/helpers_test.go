package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"testing"

	"kith.example/internal/server/servertest"
	"kith.example/internal/service/files"
)

// testServer adds this package's helpers to a server.
type testServer struct{ *servertest.Server }

// startServer starts a server with additional KEY=VALUE settings. It stops when the test ends.
func startServer(t testing.TB, dir string, set ...string) *testServer {
	t.Helper()
	s, err := tryStartServer(t, dir, set...)
	must(t, err)
	return s
}

// tryStartServer is like startServer, but returns startup errors.
func tryStartServer(t testing.TB, dir string, set ...string) (*testServer, error) {
	t.Helper()
	s, err := servertest.Start(t, servertest.Config(t, dir, set...))
	return &testServer{s}, err
}

func (s *testServer) adminFlags() AdminFlags { return AdminFlags{Addr: s.InternalPort.Addr().String()} }

// userFlags returns the flags to connect to address as user.
func (s *testServer) userFlags(user, address string) ClientFlags {
	return ClientFlags{DataDir: s.Dir, Addr: address, As: user, Device: "cli"}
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
	err = (&FilesCheckCmd{AdminFlags: s.adminFlags(), JSON: true}).Execute(&out)
	err = errors.Join(err, json.Unmarshal(out.Bytes(), &report))
	return report, err
}
