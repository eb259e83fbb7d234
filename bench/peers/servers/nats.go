package servers

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"strings"
	"time"

	"kith.example/bench/peers/protocols"
	"kith.example/loadtest/simclient"
)

func nats(synced bool) Kind {
	const common = " Receivers subscribe to the subject without a consumer, so a message can arrive before it is stored. All clients share one token."
	k := Kind{
		Key: "nats", Name: "NATS JetStream", Version: versionOf("nats-server", "--version"),
		SetUp: "One file-backed stream, synced every 2 minutes (the default)." + common,
		Start: withInstance(func(ctx context.Context, s *instance) (clientConfig, error) { return startNATS(ctx, s, "2m", 1) }),
	}
	if synced {
		k.Key = "nats-sync"
		k.Name = "NATS JetStream, synced"
		k.Durable = true
		k.SetUp = fmt.Sprintf("%d file-backed streams with `sync_interval: always`.", syncedStreams) + common
		k.Start = withInstance(func(ctx context.Context, s *instance) (clientConfig, error) {
			return startNATS(ctx, s, "always", syncedStreams)
		})
	}
	return k
}

// syncedStreams is the number of streams when every message is fsynced. A stream runs one fsync at a time,
// so 4 streams were faster and cheaper than 1, while 32 saved no more CPU. Without fsync, one stream was
// cheapest.
const syncedStreams = 4

func startNATS(ctx context.Context, s *instance, sync string, streams int) (clientConfig, error) {
	ports, err := freePorts(1)
	if err != nil {
		return clientConfig{}, err
	}
	address := loopback(ports[0])
	token := rand.Text()
	err = s.write("nats.conf", "listen: %q\nauthorization { token: %q }\njetstream { store_dir: %q, sync_interval: %q }\n", address, token, s.dir, sync)
	if err == nil {
		err = s.launch(s.command("nats-server", "--config", "nats.conf"))
	}
	for stream := 0; stream < streams && err == nil; stream++ {
		err = s.await(ctx, func(context.Context) error { return createStream(address, token, stream) })
	}
	subject := func(p *simclient.User) string {
		name := conversationOf(p)
		return fmt.Sprintf("c%d.%s", crc32.ChecksumIEEE([]byte(name))%uint32(streams), name)
	}
	return clientConfig{address: address, newProtocol: func(p *simclient.User) simclient.PeerProtocol {
		return &protocols.NATS{Name: p.Name, Token: token, Subjects: destinations(p, subject)}
	}}, err
}

// streamTimeout limits one attempt to create a stream. The server does not respond until JetStream is
// ready.
const streamTimeout = 2 * time.Second

func createStream(address, token string, stream int) (err error) {
	conn, err := net.DialTimeout("tcp", address, streamTimeout)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	config := fmt.Sprintf(`{"name":"c%d","subjects":["c%[1]d.*"],"storage":"file"}`, stream)
	_, err = fmt.Fprintf(conn, "CONNECT {\"verbose\":false,\"auth_token\":%q}\r\nSUB made 1\r\nPUB $JS.API.STREAM.CREATE.c%d made %d\r\n%s\r\n",
		token, stream, len(config), config)
	if err := errors.Join(err, conn.SetDeadline(time.Now().Add(streamTimeout))); err != nil {
		return err
	}
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if line := lines.Text(); strings.Contains(line, `"error":`) {
			return fmt.Errorf("create a stream: %s", line)
		} else if strings.HasPrefix(line, "{") {
			return nil
		}
	}
	return errors.New("create a stream: no response")
}
