package protocols

import (
	"bytes"
	"encoding/base64"
	"fmt"

	"kith.example/loadtest/simclient"
)

// XMPP is an ejabberd client. In a room, the echo of a message serves as its ack. Direct chats use stream
// management (XEP-0198), which also requires the client to ack incoming stanzas. It exchanges no presence
// with contacts.
//
// It matches ejabberd's exact output instead of parsing XML.
type XMPP struct {
	Name, Password string
	To             string // JID of the recipient or room
	Room           bool

	signedIn        bool
	own             []byte // "from" attribute of this client's room messages
	acked, received uint64
}

const (
	// XMPPDomain and XMPPResource are the domain and resource of every user's JID.
	XMPPDomain, XMPPResource = "localhost", "load"

	xmppStream = `<stream:stream to='` + XMPPDomain + `' version='1.0' xmlns='jabber:client' xmlns:stream='http://etherx.jabber.org/streams'>`
)

// Hello implements simclient.PeerProtocol.
func (x *XMPP) Hello() []byte {
	x.signedIn = false
	x.own = fmt.Appendf(nil, "from='%s/%s'", x.To, x.Name)
	return []byte(xmppStream)
}

// AppendMessage implements simclient.PeerProtocol. The oracle's texts never need escaping.
func (x *XMPP) AppendMessage(dst []byte, _ uint64, text []byte) []byte {
	dst = append(append(dst, `<message to='`...), x.To...)
	if x.Room {
		return append(append(append(dst, `' type='groupchat'><body>`...), text...), `</body></message>`...)
	}
	return append(append(append(dst, `' type='chat'><body>`...), text...), `</body></message><r xmlns='urn:xmpp:sm:3'/>`...)
}

// Read implements simclient.PeerProtocol.
func (x *XMPP) Read(b []byte, e simclient.PeerHandler) (int, error) {
	name, tag, n := nextElement(b)
	if n == 0 {
		return 0, nil
	}
	element := b[:n]
	if bytes.Contains(tag, []byte("type='error'")) {
		return n, unexpected(element)
	}
	switch string(name) {
	case "message":
		return n, x.message(tag, between(element, "<body>", "</body>"), e)
	case "a":
		return n, x.ackUpTo(number(between(tag, "h='", "'")), e)
	case "r":
		e.Send(fmt.Appendf(nil, `<a xmlns='urn:xmpp:sm:3' h='%d'/>`, x.received))
		return n, nil
	}
	return n, x.signIn(string(name), element, e)
}

// nextElement returns the name, opening tag and length of the first element in b. The stream header is
// treated as a complete element. n is 0 if the element is incomplete.
func nextElement(b []byte) (name, tag []byte, n int) {
	n = bytes.IndexByte(b, '>') + 1
	if n < len("<>") {
		return nil, nil, n
	}
	tag = b[:n]
	name = tag[1:][:bytes.IndexAny(tag[1:], " />")]
	if len(name) == 0 || tag[n-2] == '/' || tag[n-2] == '?' || string(name) == "stream:stream" {
		return name, tag, n
	}
	var buffer [32]byte
	closing := append(append(append(buffer[:0], "</"...), name...), '>')
	at := bytes.Index(b, closing)
	if at < 0 {
		return nil, nil, 0
	}
	return name, tag, at + len(closing)
}

func (x *XMPP) message(tag, text []byte, e simclient.PeerHandler) error {
	x.received++
	switch {
	case text == nil: // The subject of a room.
		return nil
	case x.Room && bytes.Contains(tag, x.own):
		return x.ackUpTo(x.acked+1, e)
	}
	return e.Received(text)
}

func (x *XMPP) ackUpTo(count uint64, e simclient.PeerHandler) error {
	for ; x.acked < count; x.acked++ {
		if err := e.Acked(x.acked); err != nil {
			return err
		}
	}
	return nil
}

// signIn advances the handshake: authenticate, bind, then join the room or enable stream management.
func (x *XMPP) signIn(name string, element []byte, e simclient.PeerHandler) error {
	switch {
	case name == "?xml" || name == "stream:stream":
	case name == "stream:features" && !x.signedIn:
		secret := base64.StdEncoding.EncodeToString([]byte("\x00" + x.Name + "\x00" + x.Password))
		e.Send(fmt.Appendf(nil, `<auth xmlns='urn:ietf:params:xml:ns:xmpp-sasl' mechanism='PLAIN'>%s</auth>`, secret))
	case name == "success":
		x.signedIn = true
		e.Send([]byte(xmppStream))
	case name == "stream:features":
		e.Send([]byte(`<iq type='set' id='bind'><bind xmlns='urn:ietf:params:xml:ns:xmpp-bind'><resource>` + XMPPResource + `</resource></bind></iq>`))
	case name == "iq" && x.Room:
		e.Send(fmt.Appendf(nil, `<presence to='%s/%s'><x xmlns='http://jabber.org/protocol/muc'/></presence>`, x.To, x.Name))
	case name == "iq":
		e.Send([]byte(`<enable xmlns='urn:xmpp:sm:3'/>`))
	case name == "enabled", name == "presence" && bytes.Contains(element, []byte("code='110'")): // 110 marks self-presence.
		return e.Ready()
	case name != "presence":
		return unexpected(element)
	}
	return nil
}
