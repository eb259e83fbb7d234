package protocols

import (
	"encoding/binary"

	"kith/loadtest/simclient"
)

// MQTT is a client of MQTT 5, with a topic for each conversation and "at least once" in both directions. It does not receive its own
// messages.
type MQTT struct {
	Name, Topic string

	acked  uint64
	answer [4]byte
}

// The first bytes of packets.
const (
	mqttConnect    = 0x10
	mqttConnected  = 0x20
	mqttPublish    = 0x32 // at least once
	mqttPublished  = 0x40
	mqttSubscribe  = 0x82
	mqttSubscribed = 0x90
)

const (
	mqttVersion     = 5
	mqttCleanStart  = 0x02
	mqttAtLeastOnce = 0x01
	mqttNoLocal     = 0x04
	mqttRefusals    = 0x80 // the first reason code that is one

	// mqttReceiveMaximum is the property with the most deliveries that may be unanswered. Without it mosquitto allows only 20.
	mqttReceiveMaximum = 0x21
)

// packetID returns the id of the nth message. It has two bytes and is never 0.
func packetID(n uint64) uint16 { return uint16(n%0xFFFF + 1) }

// Hello implements simclient.PeerProtocol. The subscription need not wait for the answer to the login.
func (m *MQTT) Hello() []byte {
	connect := append(appendString(nil, "MQTT"), mqttVersion, mqttCleanStart, 0, 0) // No pings.
	connect = appendString(append(connect, 3, mqttReceiveMaximum, 0xFF, 0xFF), m.Name)
	subscribe := append(appendString([]byte{0, 1, 0}, m.Topic), mqttAtLeastOnce|mqttNoLocal) // Its id is 1, and it has no properties.
	return append(packet(mqttConnect, connect), packet(mqttSubscribe, subscribe)...)
}

// AppendMessage implements simclient.PeerProtocol.
func (m *MQTT) AppendMessage(dst []byte, n uint64, text []byte) []byte {
	dst = appendString(appendHead(dst, mqttPublish, 2+len(m.Topic)+2+1+len(text)), m.Topic)
	return append(append(binary.BigEndian.AppendUint16(dst, packetID(n)), 0), text...) // No properties.
}

// Read implements simclient.PeerProtocol.
func (m *MQTT) Read(b []byte, e simclient.PeerHandler) (int, error) {
	first, body, n := nextPacket(b)
	if n == 0 {
		return 0, nil
	}
	switch first {
	case mqttPublish:
		body.string()
		id, properties := body.take(2), body.number(1)
		if !body.truncated && properties == 0 {
			m.answer = [4]byte{mqttPublished, 2, id[0], id[1]}
			e.Send(m.answer[:])
			return n, e.Received(body.rest)
		}
	case mqttPublished: // The standard demands that these come in order. A reason may be left out.
		if body.number(2) == uint64(packetID(m.acked)) && body.number(1) < mqttRefusals {
			m.acked++
			return n, e.Acked(m.acked - 1)
		}
	case mqttConnected:
		if body.take(1); body.number(1) == 0 && !body.truncated {
			return n, nil
		}
	case mqttSubscribed:
		if b[n-1] == mqttAtLeastOnce {
			return n, e.Ready()
		}
	}
	return n, unexpected(b[:n])
}
