// Package protocols has the client's side of each peer's protocol, as a talk.PeerProtocol. It does no I/O.
//
// Each has only what a load needs: to sign in, to join one conversation, to send, and to answer what the server demands of every
// client. The makers' own clients would cost more than most of the servers, on the same processors. So frames are read in place, and a
// message allocates nothing.
package protocols

import "fmt"

// unexpected returns the error for a frame that no load expects, which is usually a refusal.
func unexpected(frame []byte) error { return fmt.Errorf("the server sent %.200q", frame) }

// number reads the decimal number at the beginning of b.
func number(b []byte) (n uint64) {
	for _, c := range b {
		if c < '0' || c > '9' {
			break
		}
		n = n*10 + uint64(c-'0')
	}
	return n
}
