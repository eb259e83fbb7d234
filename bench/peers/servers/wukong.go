package servers

import (
	"bytes"
	"context"
	"errors"
	"os"
	"time"

	"kith.example/bench/peers/protocols"
	"kith.example/loadtest/simclient"
)

func wukong() Kind {
	return Kind{
		Key: "wukongim", Name: "WuKongIM", Durable: true, Version: wukongVersion, Start: withInstance(startWuKong),
		SetUp: "Binary protocol over TCP, without encryption or token checks (off by default). It uses one message shard " +
			"and keeps no conversation lists. Under load it delivers out of order, so the load generator sorts the messages.",
	}
}

// wukongVersion starts a server, because the version only appears in its startup log.
func wukongVersion(ctx context.Context) (string, error) {
	if err := installed("wukongim"); err != nil {
		return "", err
	}
	running, err := withInstance(startWuKong)(ctx, Options{})
	if err != nil {
		return "", err
	}
	out, err := os.ReadFile(running.Server.Peer.(peer).processes[0].log)
	_, out, _ = bytes.Cut(out, []byte("Version:"))
	out, _, _ = bytes.Cut(out, []byte("\n"))
	return versionIn(out), errors.Join(err, running.Stop())
}

// wukongConfig uses one shard instead of eight, so that more messages share an fsync.
const wukongConfig = `mode: release
rootDir: %q
addr: tcp://%s
httpAddr: %s
wsAddr: ws://%s
cluster: {addr: "tcp://%s"}
external: {ip: 127.0.0.1, autoGetExternalIP: false}
manager: {"on": false}
demo: {"on": false}
logger: {level: 4}
disableEncryption: true
conversation: {"on": false}
db: {shardNum: 1}
plugin: {socketPath: plugin.sock}
`

// wukongPause delays each login until the server has registered the connection. Without it, the server
// drops some connections, even seconds after a successful login.
const wukongPause = 50 * time.Millisecond

func startWuKong(ctx context.Context, s *instance) (clientConfig, error) {
	ports, err := freePorts(4)
	if err != nil {
		return clientConfig{}, err
	}
	address, api := loopback(ports[0]), loopback(ports[1])
	if err = s.write("wk.yaml", wukongConfig, s.dir, address, api, loopback(ports[2]), loopback(ports[3])); err == nil {
		err = s.launch(s.command("wukongim", "--config", "wk.yaml"))
	}
	if err == nil { // The server listens before its store is ready.
		err = s.await(ctx, func(ctx context.Context) error { return wukongGroup(ctx, api, "ready", []string{"ready"}) })
	}
	accounts := func(ctx context.Context, people []*simclient.User) error {
		groups := map[string][]string{}
		for _, p := range people {
			for _, channel := range destinations(p, wukongChannel) {
				if channel.Group {
					groups[channel.ID] = append(groups[channel.ID], p.Name)
				}
			}
		}
		for name, members := range groups {
			if err := wukongGroup(ctx, api, name, members); err != nil {
				return err
			}
		}
		return nil
	}
	return clientConfig{address: address, accounts: accounts, helloAfter: wukongPause, newProtocol: func(p *simclient.User) simclient.PeerProtocol {
		return &protocols.WuKong{Name: p.Name, Channels: destinations(p, wukongChannel)}
	}}, err
}

func wukongChannel(p *simclient.User) protocols.WuKongChannel {
	if inGroup(p) {
		return protocols.WuKongChannel{ID: conversationOf(p), Group: true}
	}
	return protocols.WuKongChannel{ID: other(p).Name}
}

func wukongGroup(ctx context.Context, api, name string, members []string) error {
	const group = 2
	return post(ctx, "http://"+api+"/channel", map[string]any{"channel_id": name, "channel_type": group, "subscribers": members})
}
