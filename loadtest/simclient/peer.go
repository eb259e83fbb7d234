package simclient

// PeerProtocol is the client side of one connection to a server other than Kith. The
// implementations are in bench/peers.
type PeerProtocol interface {
	// Hello returns the client's handshake. It is called again for each login retry.
	Hello() []byte
	// AppendMessage appends the frame of the user's message number n. If the user has k conversations,
	// it is message n/k of conversation n%k, in the order of User.Memberships. Both count from 0.
	AppendMessage(dst []byte, n uint64, text []byte) []byte
	// Read reads the first frame of b. n is 0 if b does not hold a whole frame.
	Read(b []byte, e PeerHandler) (n int, err error)
}

// PeerHandler receives the frames that a PeerProtocol has parsed. It does not retain the byte
// slices.
type PeerHandler interface {
	// Send queues b for the server. All output from one read is sent in a single write.
	Send(b []byte)
	// Ready is called once, when the user is signed in and subscribed.
	Ready() error
	// Acked is called when the server has accepted the user's message number n.
	Acked(n uint64) error
	// Received is called for each message that arrives.
	Received(text []byte) error
}

// UseProtocol replaces the user's codec and script with a third-party protocol. hearOwn specifies whether
// senders receive their own messages. Few servers assign gapless sequence numbers, so the oracle then
// checks only per-sender order.
func (u *User) UseProtocol(f PeerProtocol, hearOwn bool) {
	u.Script = nil
	adapter := &peerAdapter{protocol: f, user: u}
	for _, membership := range u.Memberships() {
		membership.peer = adapter
		membership.conversation.Checker.WithoutSeqs(hearOwn)
	}
}

// peerAdapter implements Codec and PeerHandler for a PeerProtocol.
type peerAdapter struct {
	Echo     // provides stubs for the command methods
	protocol PeerProtocol
	user     *User
}

// anySeq is the placeholder seq for servers without sequence numbers. It is nonzero because the oracle
// treats 0 as unconfirmed.
const anySeq = 1

func (a *peerAdapter) Hello(*User) []byte { return a.protocol.Hello() }

func (a *peerAdapter) Message(_ string, _ uint64, textBytes int) (*Message, error) {
	return &Message{Text: []byte(filler(textBytes)), peer: a.protocol}, nil
}

func (a *peerAdapter) Read(b []byte, _ Handler) (n int, err error) { return a.protocol.Read(b, a) }

func (a *peerAdapter) Send(b []byte) { a.user.out = append(a.user.out, b...) }

func (a *peerAdapter) Ready() error { return a.user.Greeted() }

func (a *peerAdapter) Acked(n uint64) error { return a.user.Acked(uint32(FirstID+n), anySeq) }

// Received passes text to the conversation that it names. If the user is not a member, the oracle of the user's
// first conversation reports it.
func (a *peerAdapter) Received(text []byte) error {
	to := a.user
	if a.user.memberships != nil {
		number, _, _, _ := to.conversation.config.Signer.Verify(text) // The oracle reports an invalid text.
		for _, membership := range a.user.memberships {
			if membership.conversation.number == number {
				to = membership
			}
		}
	}
	to.heard(anySeq, orEmpty(text), a.user.now)
	return nil
}
