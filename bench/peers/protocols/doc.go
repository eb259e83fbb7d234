// Package protocols implements the client side of each peer's protocol as a simclient.PeerProtocol.
// It does no I/O.
//
// Each client only signs in, joins its conversations, sends, and gives the responses that the server
// requires. The official clients would use more CPU than most of the servers, so these parse frames
// in place and do not allocate per message.
package protocols

import "fmt"

// unexpected returns an error that quotes an unexpected frame, which is usually a server error.
func unexpected(frame []byte) error { return fmt.Errorf("the server sent %.200q", frame) }

// destination returns the conversation of message number n. See simclient.PeerProtocol.
func destination[T any](conversations []T, n uint64) T {
	return conversations[n%uint64(len(conversations))]
}

// number parses the leading decimal digits of b.
func number(b []byte) (n uint64) {
	for _, c := range b {
		if c < '0' || c > '9' {
			break
		}
		n = n*10 + uint64(c-'0')
	}
	return n
}
