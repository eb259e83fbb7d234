package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"kith.example/gateway/socket"
	"kith.example/gateway/wire"
	"kith.example/internal/config"
	"kith.example/internal/server"
	"kith.example/internal/server/gctune"
)

// GatewayCmd runs one gateway.
type GatewayCmd struct {
	config.Flags

	JSON bool `name:"json" help:"When ready, print the addresses as one line of JSON."`
}

// Help returns the detailed help for `kith gateway`.
func (GatewayCmd) Help() string {
	return "Examples:\n\n  KITH_CLUSTER__JOIN=kith-gateway-… kith gateway\n  kith gateway -c gateway.toml\n\n" +
		"A gateway holds client connections for a cluster, and stores nothing. Set cluster.join to an invitation from " +
		"kith cluster invite --gateway. The gateway waits until it reaches the cluster, and gets its tenants from there.\n\n" +
		"SIGINT or SIGTERM starts a graceful shutdown, and a second signal exits immediately."
}

// Run implements `kith gateway`.
func (c *GatewayCmd) Run() error {
	cfg, err := config.Load(c.Flags, os.Environ())
	if err != nil {
		return err
	}
	return c.serve(cfg)
}

func (c *GatewayCmd) serve(cfg config.Config) error {
	gctune.Configure(os.Getenv, os.DirFS("/"))
	g, err := server.NewGateway(cfg, server.NewLog(cfg.Log))
	if err != nil {
		return err
	}
	signal.Ignore(syscall.SIGHUP) // There is nothing to reload, and certificate files are watched.
	signals := stopSignals()
	defer signal.Stop(signals)
	starting, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err = g.Start(starting)
	stop()
	if err == nil {
		err = c.printBanner(os.Stdout, g)
	}
	if errors.Is(err, context.Canceled) {
		return nil
	} else if err != nil {
		return err
	}
	go g.ManageMemory() // Runs until the gateway stops.
	return wait(g.Log, g.Failed, signals, cfg.ShutdownTimeout, g.Stop)
}

func (c *GatewayCmd) printBanner(out io.Writer, g *server.Gateway) error {
	w := banner{
		WebSocket: g.Config.URLOf("ws", g.Socket.Addr(socket.WebSocket).String()) + wire.SocketPath,
		HTTP:      g.Config.URLOf("http", g.Socket.Addr(socket.HTTP).String()),
		Internal:  "http://" + g.InternalPort.Addr().String(),
	}
	if addr := g.Socket.Addr(socket.Stream); addr != nil {
		w.TCP = g.Config.URLOf("tcp", addr.String())
	}
	if c.JSON {
		return json.NewEncoder(out).Encode(w)
	}
	_, err := fmt.Fprintf(out,
		"The gateway %s is ready.\n\n  HTTP       %s\n  WebSocket  %s\n  Health     %s/readyz\n", g.Cluster.Name(),
		w.HTTP, w.WebSocket, w.Internal)
	return err
}
