package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"kith/internal/llm/fake"
	"kith/loadtest"
	"kith/loadtest/features"
)

// LoadAssistantCmd measures answers that stream.
type LoadAssistantCmd struct {
	Streams int           `default:"1000" help:"Number of people, who all ask at once."`
	Pieces  int           `default:"300" help:"Number of pieces of a long answer."`
	Pace    time.Duration `default:"50ms" help:"Time between two pieces of the model."`
	Dir     string        `placeholder:"DIR" help:"Folder for the store of the server, on the disk to measure. Default: the folder for temporary files."`
	Profile string        `placeholder:"FILE" help:"Save a profile of the server's CPU during the long answers."`
	reportFlags
}

// Help is what `kith load assistant --help` says below its first line.
func (LoadAssistantCmd) Help() string {
	return `Examples:

  kith load assistant
  kith load assistant --streams 100 --pieces 800 --pace 10ms

It starts a durable server with a temporary store, and a stand-in for the model in this process. Everybody asks over a
WebSocket: for an endless answer, which they stop, for a short one, and for a long one. An answer that is not exactly one
message, that has a piece which differs from that message, or that is not what the model said sets the exit code to 1.
Lost signals are counted.`
}

// maxLoadPace keeps the first piece of an answer within the timeout of the load: the review holds back about 70 pieces.
const maxLoadPace = 200 * time.Millisecond

// Run measures.
func (c *LoadAssistantCmd) Run() error {
	switch {
	case c.Streams < 1 || c.Pieces < 1 || c.Pieces > features.MaxPieces:
		return usage(fmt.Sprintf("--streams must be at least 1, and --pieces from 1 to %d", features.MaxPieces))
	case c.Pace < time.Millisecond || c.Pace > maxLoadPace:
		return usage(fmt.Sprintf("--pace must be from 1ms to %v", maxLoadPace))
	}
	if err := loadtest.CheckConnectionLimit(2 * c.Streams); err != nil { // Each also has a connection to the model.
		return err
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("listen as the model: %w", err)
	}
	model := &fake.Server{Pace: c.Pace, DiscardRequests: true}
	server := &http.Server{Handler: model, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(ln) }() // It ends with Close. If it fails before, so do the answers.
	flags := loadFlags{Spawn: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	plan := loadtest.Plan{Kind: "assistant", Users: c.Streams, Pieces: c.Pieces, Pace: c.Pace}
	err = flags.measure(plan, c.Streams, func(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
		return features.Assistant(ctx, s, p, model)
	}, loadAssistant("http://"+ln.Addr().String(), c.Streams)...)
	return errors.Join(err, server.Close())
}

// loadAssistant returns the settings of the assistant that a load asks.
func loadAssistant(url string, streams int) []string {
	const at = "assistants." + features.AssistantName
	return []string{at + ".url=" + url + "/v1", at + ".model=" + fake.Model, fmt.Sprint(at, ".max_streams=", streams)}
}
