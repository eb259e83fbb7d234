package servers

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"kith.example/bench/peers/protocols"
	"kith.example/loadtest/simclient"
)

func ejabberd() Kind {
	return Kind{
		Key: "ejabberd", Name: "ejabberd", Durable: true, Version: withPostgres(ejabberdVersion), Start: withInstance(startEjabberd),
		Unsupported: []string{"mix"}, // The client joins only one conversation.
		SetUp: "XMPP over TCP, with the message archive in PostgreSQL, as its developers recommend. Passwords are stored in plain text. " +
			"Rosters, presence, traffic shaping and scheduler busy-waiting are disabled.",
	}
}

// Debian's installation paths.
const (
	ejabberdApp    = "/usr/lib/*/ejabberd-*/ebin/ejabberd.app"
	ejabberdSchema = "/usr/share/ejabberd/sql/pg.sql"
	ejabberdDriver = "/usr/lib/erlang/lib/p1_pgsql-*"
)

// ejabberdHome returns the installation directory, whose name ends in the version.
func ejabberdHome() (string, error) {
	apps, _ := filepath.Glob(ejabberdApp)       // The pattern is valid.
	drivers, _ := filepath.Glob(ejabberdDriver) // The pattern is valid.
	if len(apps) == 0 || len(drivers) == 0 {
		return "", errors.New("the packages ejabberd and erlang-p1-pgsql are required")
	}
	return filepath.Dir(filepath.Dir(apps[0])), installed("erl")
}

func ejabberdVersion(context.Context) (string, error) {
	home, err := ejabberdHome()
	return strings.TrimPrefix(filepath.Base(home), "ejabberd-"), err
}

const ejabberdConfig = `hosts: [localhost]
loglevel: error
acme: {auto: false}
listen:
  - {module: ejabberd_c2s, ip: 127.0.0.1, port: %d, backlog: 1024}
sql_type: pgsql
sql_server: 127.0.0.1
sql_port: %d
sql_database: postgres
sql_username: postgres
sql_password: ""
auth_method: sql
auth_password_format: plain
modules:
  mod_mam: {db_type: sql, default: always}
  mod_stream_mgmt: {}
  mod_muc:
    history_size: 0
    max_users: %d
    default_room_options: {mam: true, max_users: %[3]d, presence_broadcast: []}
`

// startEjabberd starts Erlang like ejabberdctl, but without a node name, so that it opens no distribution
// ports.
func startEjabberd(ctx context.Context, s *instance) (clientConfig, error) {
	home, err := ejabberdHome()
	if err != nil {
		return clientConfig{}, err
	}
	db, err := s.startPostgres(ctx)
	if err != nil {
		return clientConfig{}, err
	}
	ports, err := freePorts(1)
	if err != nil {
		return clientConfig{}, err
	}
	erlang := s.command("erl", "-noinput", "+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none", "-mnesia", "dir", `"mnesia"`, "-s", "ejabberd")
	erlang.Env = append(erlang.Env, "HOME="+s.dir, "ERL_LIBS="+filepath.Dir(home), "EJABBERD_CONFIG_PATH=ejabberd.yml", "EJABBERD_LOG_PATH=ejabberd.log")
	if err = runCommand(s.psql(db, "--single-transaction", "--file", ejabberdSchema)); err == nil {
		err = s.write("ejabberd.yml", ejabberdConfig, ports[0], db.port, s.Connections)
	}
	if err == nil {
		err = s.launch(erlang)
	}
	password := rand.Text()
	accounts := func(_ context.Context, people []*simclient.User) error {
		var rows strings.Builder
		for _, p := range people {
			fmt.Fprintf(&rows, "%s\t%s\n", p.Name, password)
		}
		insert := s.psql(db, "--command", "copy users (username, password) from stdin")
		insert.Stdin = strings.NewReader(rows.String())
		return runCommand(insert)
	}
	return clientConfig{address: loopback(ports[0]), accounts: accounts, newProtocol: func(p *simclient.User) simclient.PeerProtocol {
		if inGroup(p) {
			return &protocols.XMPP{Name: p.Name, Password: password, To: "group@conference." + protocols.XMPPDomain, Room: true}
		}
		return &protocols.XMPP{Name: p.Name, Password: password, To: other(p).Name + "@" + protocols.XMPPDomain + "/" + protocols.XMPPResource}
	}}, err
}
