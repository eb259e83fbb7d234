package servers

import (
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/base64"
	"fmt"
	"os/exec"
	"strings"

	"kith.example/bench/peers/protocols"
	"kith.example/loadtest/simclient"
)

func centrifugo() Kind {
	return Kind{
		Key: "centrifugo", Name: "Centrifugo", Version: centrifugoVersion, Start: withInstance(startCentrifugo),
		SetUp: "Protobuf over WebSocket. Clients publish without a backend, and the memory engine keeps the last 100 messages per channel. " +
			"An HMAC token authenticates and subscribes each client. Senders also receive their own messages.",
	}
}

// centrifugoVersion prefers the Go module version, because some builds report 0.0.0.
func centrifugoVersion(ctx context.Context) (string, error) {
	path, _ := exec.LookPath("centrifugo") // versionOf reports a missing binary.
	if built, err := buildinfo.ReadFile(path); err == nil && built.Main.Sum != "" {
		return versionIn([]byte(built.Main.Version)), nil
	}
	return versionOf("centrifugo", "version")(ctx)
}

// centrifugoConfig uses small, pooled buffers, which cut memory per connection from 61 to 44 KiB at no CPU
// cost.
const centrifugoConfig = `{
	"http_server": {"address": "127.0.0.1", "port": %d},
	"log": {"level": "error"},
	"usage_stats": {"disabled": true},
	"client": {"token": {"hmac_secret_key": %q}},
	"websocket": {"use_write_buffer_pool": true, "read_buffer_size": 1024},
	"channel": {"without_namespace": {"allow_publish_for_subscriber": true, "history_size": 100, "history_ttl": "300s"}}
}`

func startCentrifugo(_ context.Context, s *instance) (clientConfig, error) {
	ports, err := freePorts(1)
	if err != nil {
		return clientConfig{}, err
	}
	secret := rand.Text()
	if err = s.write("config.json", centrifugoConfig, ports[0], secret); err == nil {
		err = s.launch(s.command("centrifugo", "--config", "config.json"))
	}
	return clientConfig{address: loopback(ports[0]), hearOwn: true, newProtocol: func(p *simclient.User) simclient.PeerProtocol {
		channels := destinations(p, conversationOf)
		claims := fmt.Sprintf(`{"sub":%q,"channels":["%s"]}`, p.Name, strings.Join(channels, `","`))
		return &protocols.Centrifugo{Channels: channels, Token: jwt(secret, claims)}
	}}, err
}

func jwt(secret, claims string) string {
	encode := base64.RawURLEncoding.EncodeToString
	signed := encode([]byte(`{"alg":"HS256","typ":"JWT"}`)) + "." + encode([]byte(claims))
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(signed))
	return signed + "." + encode(mac.Sum(nil))
}
