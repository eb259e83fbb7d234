package device

import "testing"

// The expected value was computed from docs/encryption-protocol.md by a separate program.
func TestFingerprint_MatchesProtocol(t *testing.T) {
	if got, want := fingerprint("ann", "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"), "759959897817618200520630609194"; got != want {
		t.Errorf("fingerprint = %s, want %s", got, want)
	}
}
