package servers

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/md5"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/gorilla/websocket"

	"kith.example/bench/peers/protocols"
	"kith.example/loadtest/simclient"
)

func tinode() Kind {
	version := func(ctx context.Context) (string, error) {
		if err := installed("tinode", "tinode-db"); err != nil {
			return "", err
		}
		out, _ := exec.CommandContext(ctx, "tinode", "-config", "").CombinedOutput() // It prints its version, then fails on the config.
		_, out, _ = bytes.Cut(out, []byte("tinode:"))
		return versionIn(out), nil
	}
	return Kind{
		Key: "tinode", Name: "Tinode", Durable: true, Version: withPostgres(version), Start: withInstance(startTinode),
		Unsupported: []string{"mix"}, // The client joins only one conversation.
		SetUp: "JSON over uncompressed WebSocket, with PostgreSQL on a Unix socket. Clients authenticate with an HMAC token. " +
			"Group presence and receipts are not used.",
	}
}

const tinodeConfig = `{
	"listen": %q,
	"ws_compression_disabled": true,
	"api_key_salt": %[2]q,
	"max_subscriber_count": %[3]d,
	"push": [],
	"auth_config": {"anonymous": {}, "token": {"key": %[2]q, "serial_num": 1, "expire_in": 86400}},
	"store_config": {
		"uid_key": %[4]q,
		"use_adapter": "postgres",
		"adapters": {"postgres": {"dsn": "postgresql://postgres@/tinode?host=%[5]s&port=%[6]d", "max_open_conns": 50, "max_idle_conns": 50}}
	}
}`

// A tinodeServer holds a running Tinode's signing secret and the user and group IDs that it assigned.
type tinodeServer struct {
	address string
	secret  [32]byte
	users   map[*simclient.User]string
	group   string
}

func startTinode(ctx context.Context, s *instance) (clientConfig, error) {
	db, err := s.startPostgres(ctx)
	if err != nil {
		return clientConfig{}, err
	}
	ports, err := freePorts(1)
	if err != nil {
		return clientConfig{}, err
	}
	t := &tinodeServer{address: loopback(ports[0]), users: map[*simclient.User]string{}}
	rand.Read(t.secret[:])
	encode := base64.StdEncoding.EncodeToString
	err = s.write("tinode.conf", tinodeConfig, t.address, encode(t.secret[:]), s.Connections+1, encode(t.secret[:16]), db.dir, db.port)
	if err == nil {
		err = runCommand(s.command("tinode-db", "-config", "tinode.conf"))
	}
	if err == nil {
		err = s.launch(s.command("tinode", "-config", "tinode.conf", "-static_data", "-"))
	}
	return clientConfig{address: t.address, accounts: t.accounts, newProtocol: t.newProtocol}, err
}

func (t *tinodeServer) newProtocol(p *simclient.User) simclient.PeerProtocol {
	topic := t.users[other(p)]
	if inGroup(p) {
		topic = t.group
	} else if other(p) == p {
		topic = "me"
	}
	return &protocols.Tinode{APIKey: t.apiKey(), Token: t.token(t.users[p]), Topic: topic}
}

// accounts creates anonymous accounts, because hashing a password takes 50 ms. For a group workload, the
// first user also creates an open group.
func (t *tinodeServer) accounts(ctx context.Context, people []*simclient.User) (err error) {
	conn, _, err := websocket.DefaultDialer.DialContext(ctx, "ws://"+t.address+"/v0/channels?apikey="+t.apiKey(), nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if _, err := askTinode(conn, protocols.TinodeHi); err != nil {
		return err
	}
	for _, p := range people {
		made, err := askTinode(conn, `{"acc":{"id":"1","user":"new","scheme":"anonymous"}}`)
		if err != nil || ctx.Err() != nil {
			return errors.Join(err, ctx.Err())
		}
		t.users[p] = made.Params.User
	}
	if !inGroup(people[0]) {
		return nil
	}
	if _, err := askTinode(conn, fmt.Sprintf(`{"login":{"id":"1","scheme":"token","secret":%q}}`, t.token(t.users[people[0]]))); err != nil {
		return err
	}
	made, err := askTinode(conn, `{"sub":{"id":"1","topic":"new","set":{"desc":{"defacs":{"auth":"JRW"}}}}}`) // JRW: join, read, write.
	t.group = made.Topic
	return err
}

type tinodeAnswer struct {
	Code        int
	Text, Topic string
	Params      struct{ User string }
}

func askTinode(conn *websocket.Conn, request string) (tinodeAnswer, error) {
	var reply struct{ Ctrl tinodeAnswer }
	err := errors.Join(conn.SetReadDeadline(time.Now().Add(startTimeout)), conn.WriteMessage(websocket.TextMessage, []byte(request)))
	for err == nil && reply.Ctrl.Code == 0 {
		err = conn.ReadJSON(&reply)
	}
	const firstRefusal = 300
	if reply.Ctrl.Code >= firstRefusal {
		err = fmt.Errorf("request %.12s failed: %q", request, reply.Ctrl.Text)
	}
	return reply.Ctrl, err
}

// apiKey builds an API key: format version, app ID, serial number, root flag and signature.
func (t *tinodeServer) apiKey() string {
	key := []byte{1, 0, 0, 0, 0, 1, 0, 0}
	mac := hmac.New(md5.New, t.secret[:])
	mac.Write(key)
	return base64.URLEncoding.EncodeToString(mac.Sum(key))
}

// token builds an auth token: user ID, expiry, auth level, serial number, features and signature.
func (t *tinodeServer) token(user string) string {
	const signedIn, serial, validated = 20, 1, 1
	token, _ := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(user, "usr")) // The server rejects a malformed ID.
	token = binary.LittleEndian.AppendUint32(token, uint32(time.Now().Add(time.Hour).Unix()))
	token = append(token, signedIn, 0, serial, 0, validated, 0)
	mac := hmac.New(sha256.New, t.secret[:])
	mac.Write(token)
	return base64.StdEncoding.EncodeToString(mac.Sum(token))
}
