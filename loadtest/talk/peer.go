package talk

// A Foreign is the client's side of one connection to a server that is not Kith. bench/peers has them.
type Foreign interface {
	// Hello returns what the client writes first. It is called again if the server has dropped the login.
	Hello() []byte
	// AppendMessage appends the frame of the person's nth message. They are numbered from 0.
	AppendMessage(dst []byte, n uint64, text []byte) []byte
	// Read reads the first frame of b. n is 0 if b does not hold a whole frame.
	Read(b []byte, e Ear) (n int, err error)
}

// An Ear is told what a Foreign has read. It keeps no bytes that it is given.
type Ear interface {
	// Say writes to the server, in one write with all else that is said during this read.
	Say(b []byte)
	// Ready is called once, when the person is signed in and will receive their conversation.
	Ready() error
	// Acked is called when the server has accepted the person's nth message.
	Acked(n uint64) error
	// Heard is called for each message that arrives.
	Heard(text []byte) error
}

// Speak makes the person use a foreign protocol instead of the codec and the script. hearOwn says whether the senders of their
// conversation receive their own messages. Few servers number the messages of a conversation without gaps, so the oracle then
// demands only the order of each sender.
func (p *Person) Speak(f Foreign, hearOwn bool) {
	p.Script, p.foreign = nil, &foreign{speaker: f, person: p}
	p.conversation.channel = ""
	p.conversation.Account.WithoutSeqs(hearOwn)
}

// foreign is the Codec and the Ear of a Foreign.
type foreign struct {
	Echo    // It takes no commands either.
	speaker Foreign
	person  *Person
}

// anySeq stands for the seq of a message that has none. The oracle takes 0 for a message that the server may not have.
const anySeq = 1

func (f *foreign) Hello(*Person) []byte { return f.speaker.Hello() }

func (f *foreign) Message(_ string, _ uint64, textBytes int) (*Message, error) {
	return &Message{Text: []byte(filler(textBytes)), foreign: f.speaker}, nil
}

func (f *foreign) Read(b []byte, _ Hearer) (n int, err error) { return f.speaker.Read(b, f) }

func (f *foreign) Say(b []byte) { f.person.out = append(f.person.out, b...) }

func (f *foreign) Ready() error { return f.person.Greeted() }

func (f *foreign) Acked(n uint64) error { return f.person.Acked(uint32(FirstID+n), anySeq) }

func (f *foreign) Heard(text []byte) error { return f.person.Heard(nil, anySeq, orEmpty(text)) }
