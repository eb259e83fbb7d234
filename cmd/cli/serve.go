package cli

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// ServeCmd runs one node.
type ServeCmd struct {
	ConfigFlags

	AcceptClock bool `help:"The machine's clock is right, however far it is from the last commit. Running: kith clock accept."`
	JSON        bool `name:"json" help:"When ready, print the addresses as one line of JSON."`
}

// Help is what `kith serve --help` says below its first line.
func (ServeCmd) Help() string {
	return "Examples:\n\n  kith serve\n  kith serve -c kith.toml\n\n" +
		"Without a configuration it serves one tenant, \"demo\", on loopback, with a store in ./data, " +
		"and on a terminal prints addresses that sign you in as one of three people. It ends on SIGINT or SIGTERM; a second one ends it at once. " +
		"On SIGHUP it reads keys, webhooks and the level of its log again, and logs what has changed."
}

// Run serves until it is told to stop.
func (c *ServeCmd) Run() error {
	config, err := Load(c.ConfigFlags, os.Environ())
	if err != nil {
		return err
	}
	tuneMemory(os.Getenv, os.DirFS("/"))
	log := newLog(config.Log)
	n, err := newNode(config, log, c.AcceptClock)
	if err != nil {
		return err
	}
	n.reread = func() (Config, error) { return Load(c.ConfigFlags, os.Environ()) }
	go giveBack(n.draining) // Until the node is told to stop.
	n.awaitClock()
	if err := n.start(); err != nil {
		return errors.Join(err, n.db.Close())
	}
	if err := c.welcome(os.Stdout, n); err != nil {
		return err
	}
	return n.wait()
}

// clockWait is how long a node waits for time servers before it lets anybody in. A
// machine that starts hears them some seconds after its network is there.
const clockWait = 20 * time.Second

// awaitClock waits until it is known what time it is, or no longer.
func (n *node) awaitClock() {
	if !n.host.ClockGuessed() {
		return
	}
	n.log.Warn("it is not known what time it is: the machine was off, and its clock is far from the last commit. Time servers are waited for", "most", clockWait)
	for end := time.Now().Add(clockWait); n.host.ClockGuessed() && time.Now().Before(end); {
		time.Sleep(clockWait / 100)
	}
}

// wait serves until a signal or a failure.
func (n *node) wait() error {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	select {
	case err := <-n.failed:
		return err // What was acknowledged is durable; a supervisor starts the node again.
	case <-signals:
	}
	n.log.Info("stopping; clients are told to reconnect")
	ctx, cancel := context.WithTimeout(context.Background(), n.config.ShutdownTimeout)
	defer cancel()
	go func() {
		<-signals
		n.log.Warn("stopped at once")
		os.Exit(exitError)
	}()
	return n.stop(ctx)
}

// logLevel is the least that this process logs. SIGHUP may change it.
var logLevel slog.LevelVar

// newLog returns the logger that the configuration asks for, on standard error.
func newLog(c Log) *slog.Logger {
	logLevel.Set(c.Level)
	options := &slog.HandlerOptions{Level: &logLevel}
	if c.Format == "json" {
		return slog.New(slog.NewJSONHandler(os.Stderr, options))
	}
	return slog.New(slog.NewTextHandler(os.Stderr, options))
}
