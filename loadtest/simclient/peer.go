package simclient

// PeerProtocol is the client side of one connection to a server other than Kith. The
// implementations are in bench/peers.
type PeerProtocol interface {
	// Hello returns what the client writes first. It is called again if the server has dropped the login.
	Hello() []byte
	// AppendMessage appends the frame of the user's nth message. They are numbered from 0.
	AppendMessage(dst []byte, n uint64, text []byte) []byte
	// Read reads the first frame of b. n is 0 if b does not hold a whole frame.
	Read(b []byte, e PeerHandler) (n int, err error)
}

// PeerHandler receives the frames that a PeerProtocol has parsed. It does not retain the byte
// slices.
type PeerHandler interface {
	// Send writes to the server, in one write with all else that is said during this read.
	Send(b []byte)
	// Ready is called once, when the user is signed in and will receive their conversation.
	Ready() error
	// Acked is called when the server has accepted the user's nth message.
	Acked(n uint64) error
	// Received is called for each message that arrives.
	Received(text []byte) error
}

// UseProtocol makes the user use a foreign protocol instead of the codec and the script. hearOwn says whether the senders of their
// conversation receive their own messages. Few servers number the messages of a conversation without gaps, so the oracle then
// demands only the order of each sender.
func (u *User) UseProtocol(f PeerProtocol, hearOwn bool) {
	u.Script, u.peer = nil, &peerAdapter{protocol: f, user: u}
	u.conversation.channel = ""
	u.conversation.Checker.WithoutSeqs(hearOwn)
}

// peerAdapter implements Codec and PeerHandler for a PeerProtocol.
type peerAdapter struct {
	Echo     // It takes no commands either.
	protocol PeerProtocol
	user     *User
}

// anySeq stands for the seq of a message that has none. The oracle takes 0 for a message that the server may not have.
const anySeq = 1

func (a *peerAdapter) Hello(*User) []byte { return a.protocol.Hello() }

func (a *peerAdapter) Message(_ string, _ uint64, textBytes int) (*Message, error) {
	return &Message{Text: []byte(filler(textBytes)), peer: a.protocol}, nil
}

func (a *peerAdapter) Read(b []byte, _ Handler) (n int, err error) { return a.protocol.Read(b, a) }

func (a *peerAdapter) Send(b []byte) { a.user.out = append(a.user.out, b...) }

func (a *peerAdapter) Ready() error { return a.user.Greeted() }

func (a *peerAdapter) Acked(n uint64) error { return a.user.Acked(uint32(FirstID+n), anySeq) }

func (a *peerAdapter) Received(text []byte) error { return a.user.Received(nil, anySeq, orEmpty(text)) }
