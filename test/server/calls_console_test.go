package server_test

import "testing"

func TestConsole_ChecksRelayAtPublicAddress(t *testing.T) {
	t.Parallel()
	s := startServer(t, t.TempDir(), "calls.public_address=chat.example.com")
	wantContains(t, "the relay's status", s.openConsole(t).request("/admin/calls", "{}"), `"turn:chat.example.com:`, `"private":false`)
}
