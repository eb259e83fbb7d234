package cli

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"kith.example/actors/cluster"
	"kith.example/actors/cluster/membership"
	"kith.example/internal/config"
	"kith.example/internal/server"
	"kith.example/internal/server/gctune"
)

// ServeCmd runs one node, or a gateway if the configuration has a gateway's invitation.
type ServeCmd struct {
	config.Flags

	AcceptClock bool `help:"Trust the system clock even if it is far from the time of the last commit. For a running server, use kith clock accept."`
	JSON        bool `name:"json" help:"When ready, print the addresses as one line of JSON."`

	adjust    func(*config.Config) // optional configuration hook for kith dev
	temporary bool                 // kith dev deletes the data directory on exit
}

// Help returns the detailed help for `kith serve`.
func (ServeCmd) Help() string {
	return "Examples:\n\n  kith serve\n  kith serve -c kith.toml\n\n" +
		"By default, the server listens on loopback, stores data in ./data, and serves one tenant, \"demo\", with the " +
		"\"standard\" profile. In a terminal, it prints sign-in links for three demo users. " +
		"If cluster.join is a gateway's invitation, it runs a gateway instead.\n\n" +
		"SIGINT or SIGTERM starts a graceful shutdown, and a second signal exits immediately. SIGHUP reloads keys, " +
		"webhooks and the log level, and logs what changed."
}

// Run implements `kith serve`.
func (c *ServeCmd) Run() error {
	cfg, err := c.load()
	if err != nil {
		return err
	}
	if cfg.Cluster.IsGateway() {
		return (&GatewayCmd{JSON: c.JSON}).serve(cfg)
	}
	gctune.Configure(os.Getenv, os.DirFS("/"))
	log := server.NewLog(cfg.Log)
	if cfg.Cluster.Listen == "" && len(cfg.Cluster.Join) == 0 { // Check before a new key is created.
		if err := c.guard(cfg).check(); err != nil {
			return err
		}
	}
	if stopped, err := awaitKeyring(&cfg, log); stopped || err != nil {
		return err
	}
	for {
		switch err := c.serve(cfg, log); {
		case membership.IsRemoved(err):
			return codedError{err, exitRemoved}
		case !errors.Is(err, cluster.ErrBehind):
			return err
		}
		log.Warn("node is too far behind to catch up from the log; restarting with a copy of a peer's store")
	}
}

// awaitKeyring waits until the keyring is unlocked, or until a signal stops the server.
func awaitKeyring(cfg *config.Config, log *slog.Logger) (stopped bool, err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err = server.AwaitKeyring(ctx, cfg, log); ctx.Err() != nil {
		return true, nil
	}
	return false, err
}

func (c *ServeCmd) load() (config.Config, error) {
	cfg, err := config.Load(c.Flags, os.Environ())
	if err == nil && c.adjust != nil {
		c.adjust(&cfg)
	}
	return cfg, err
}

func (c *ServeCmd) guard(cfg config.Config) emptyStartGuard {
	return emptyStartGuard{cfg, cmp.Or(c.File, os.Getenv("KITH_CONFIG"))}
}

// notifySystemd reports state to systemd. It is a no-op outside a Type=notify unit.
func notifySystemd(log *slog.Logger, state string) {
	if _, err := daemon.SdNotify(false, state); err != nil {
		log.Warn("failed to notify systemd", "error", err)
	}
}

func (c *ServeCmd) serve(cfg config.Config, log *slog.Logger) error {
	if err := server.Prepare(context.Background(), cfg, log); err != nil {
		return err
	}
	if err := c.guard(cfg).check(); err != nil { // A node that has joined a cluster has a store by now.
		return err
	}
	n, err := server.New(cfg, log, c.AcceptClock)
	if err != nil {
		return err
	}
	if err := c.guard(cfg).record(n.StoreID()); err != nil {
		log.Warn("failed to record the store's ID, so this server may start empty if it loses its data directory", "error", err)
	}
	n.Reread = c.load
	n.ConfigFlags = c.Flags
	go n.ManageMemory() // Runs until the node stops.
	n.AwaitClock()
	if err := n.Start(); err != nil {
		return errors.Join(err, n.DB.Close())
	}
	signals := stopSignals() // Install the handlers before announcing readiness.
	defer signal.Stop(signals)
	if err := c.printBanner(os.Stdout, n); err != nil {
		return err
	}
	return wait(n.Log, n.Failed, signals, n.Config.ShutdownTimeout, n.Stop)
}

func stopSignals() chan os.Signal {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	return signals
}

// wait blocks until a signal arrives or the process fails, then shuts down gracefully if possible.
func wait(log *slog.Logger, failed <-chan error, signals <-chan os.Signal, timeout time.Duration, stop func(context.Context) error) error {
	notifySystemd(log, daemon.SdNotifyReady)
	stopped := make(chan struct{})
	defer close(stopped)
	var failure error
	select {
	case failure = <-failed:
		if !cluster.IsOrderlyStop(failure) {
			return failure // Acknowledged writes are durable, so exit and let the supervisor restart the node.
		}
	case <-signals:
		notifySystemd(log, daemon.SdNotifyStopping) // Only on a signal: a lagging node restarts within this process.
	}
	log.Info("shutting down; asking clients to reconnect")
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	go func() { // A second signal forces an exit.
		select {
		case <-signals:
			log.Warn("received a second signal; exiting immediately")
			os.Exit(exitError)
		case <-stopped:
		}
	}()
	return errors.Join(failure, stop(ctx))
}
