package protocols

import (
	"encoding/binary"
	"slices"

	"kith.example/loadtest/simclient"
)

// MQTT is an MQTT 5 client that uses one topic per conversation and QoS 1 in both directions. It does not
// receive its own messages.
type MQTT struct {
	Name   string
	Topics []string

	acked   uint64
	unacked []uint64 // message numbers, oldest first
	answer  [4]byte
}

// The first header byte of each packet type.
const (
	mqttConnect    = 0x10
	mqttConnected  = 0x20
	mqttPublish    = 0x32 // QoS 1
	mqttPublished  = 0x40
	mqttSubscribe  = 0x82
	mqttSubscribed = 0x90
)

const (
	mqttVersion     = 5
	mqttCleanStart  = 0x02
	mqttAtLeastOnce = 0x01
	mqttNoLocal     = 0x04
	mqttRefusals    = 0x80 // lowest reason code that indicates an error

	// mqttReceiveMaximum is the property that limits unacknowledged deliveries. Mosquitto's default is
	// only 20.
	mqttReceiveMaximum = 0x21
)

// packetID returns the nonzero packet identifier for the nth message.
func packetID(n uint64) uint16 { return uint16(n%0xFFFF + 1) }

// Hello implements simclient.PeerProtocol. It pipelines CONNECT and SUBSCRIBE.
func (m *MQTT) Hello() []byte {
	connect := append(appendString(nil, "MQTT"), mqttVersion, mqttCleanStart, 0, 0) // Keep-alive is off.
	connect = appendString(append(connect, 3, mqttReceiveMaximum, 0xFF, 0xFF), m.Name)
	subscribe := []byte{0, 1, 0} // Packet ID 1, no properties.
	for _, topic := range m.Topics {
		subscribe = append(appendString(subscribe, topic), mqttAtLeastOnce|mqttNoLocal)
	}
	return append(packet(mqttConnect, connect), packet(mqttSubscribe, subscribe)...)
}

// AppendMessage implements simclient.PeerProtocol.
func (m *MQTT) AppendMessage(dst []byte, n uint64, text []byte) []byte {
	id := packetID(m.acked + uint64(len(m.unacked)))
	m.unacked = append(m.unacked, n)
	topic := destination(m.Topics, n)
	dst = appendString(appendHead(dst, mqttPublish, 2+len(topic)+2+1+len(text)), topic)
	return append(append(binary.BigEndian.AppendUint16(dst, id), 0), text...) // No properties.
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
		id := body.take(2)
		properties := body.number(1)
		if !body.truncated && properties == 0 {
			m.answer = [4]byte{mqttPublished, 2, id[0], id[1]}
			e.Send(m.answer[:])
			return n, e.Received(body.rest)
		}
	case mqttPublished: // MQTT guarantees PUBACK order. The reason code is optional.
		if len(m.unacked) > 0 && body.number(2) == uint64(packetID(m.acked)) && body.number(1) < mqttRefusals {
			m.acked++
			oldest := m.unacked[0]
			m.unacked = slices.Delete(m.unacked, 0, 1)
			return n, e.Acked(oldest)
		}
	case mqttConnected:
		body.take(1)
		if body.number(1) == 0 && !body.truncated {
			return n, nil
		}
	case mqttSubscribed:
		body.take(3) // packet ID and empty properties
		if !body.truncated && !slices.ContainsFunc(body.rest, func(granted byte) bool { return granted != mqttAtLeastOnce }) {
			return n, e.Ready()
		}
	}
	return n, unexpected(b[:n])
}
