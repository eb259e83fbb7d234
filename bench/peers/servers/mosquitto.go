package servers

import (
	"context"
	"os/user"

	"kith.example/bench/peers/protocols"
	"kith.example/loadtest/simclient"
)

func mosquitto() Kind {
	return Kind{
		Key: "mosquitto", Name: "mosquitto", Version: versionOf("mosquitto", "--help"), Start: withInstance(startMosquitto),
		SetUp: "MQTT 5 with QoS 1 in both directions. Persistence and authentication are disabled.",
	}
}

// mosquittoConfig disables the limits that would delay or drop messages.
const mosquittoConfig = `listener %d 127.0.0.1
user %s
allow_anonymous true
persistence false
set_tcp_nodelay true
max_inflight_messages 0
max_queued_messages 0
sys_interval 0
log_type error
`

func startMosquitto(_ context.Context, s *instance) (clientConfig, error) {
	ports, err := freePorts(1)
	if err != nil {
		return clientConfig{}, err
	}
	me, err := user.Current() // Switching to another user would clear Pdeathsig.
	if err == nil {
		err = s.write("mosquitto.conf", mosquittoConfig, ports[0], me.Username)
	}
	if err == nil {
		err = s.launch(s.command("mosquitto", "--config-file", "mosquitto.conf"))
	}
	return clientConfig{address: loopback(ports[0]), newProtocol: func(p *simclient.User) simclient.PeerProtocol {
		return &protocols.MQTT{Name: p.Name, Topics: destinations(p, conversationOf)}
	}}, err
}
