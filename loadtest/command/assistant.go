package command

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"

	"kith.example/internal/demo/fakemodel"
	"kith.example/loadtest"
	"kith.example/loadtest/features"
)

// LoadAssistantCmd measures streaming assistant answers.
type LoadAssistantCmd struct {
	Streams int           `default:"1000" help:"Number of users who ask concurrently."`
	Pieces  int           `default:"300" help:"Number of chunks in a long answer."`
	Pace    time.Duration `default:"50ms" help:"Delay between chunks from the model."`
	Dir     string        `placeholder:"DIR" help:"Directory for the server's store, on the disk you want to measure. Default: the system temporary directory."`
	Profile string        `placeholder:"FILE" help:"Save a CPU profile of the server during the long answers."`
	reportFlags
}

// Help returns the detailed help for `kith load assistant`.
func (LoadAssistantCmd) Help() string {
	return `Examples:

  kith load assistant
  kith load assistant --streams 100 --pieces 800 --pace 10ms

Starts a temporary server with fsync enabled, and a fake model. Each user requests three answers over
WebSocket: an endless answer that is canceled, a short answer and a long answer. The exit code is 1 unless
each answer produces exactly one message that matches both the streamed chunks and the model's output. Lost
signals are counted in the report.`
}

// maxLoadPace ensures that an answer's first chunk arrives before the test times out. Content review
// buffers about 70 chunks before releasing any.
const maxLoadPace = 200 * time.Millisecond

// Run implements `kith load assistant`.
func (c *LoadAssistantCmd) Run() error {
	switch {
	case c.Streams < 1 || c.Pieces < 1 || c.Pieces > features.MaxPieces:
		return usage(fmt.Sprintf("--streams must be at least 1, and --pieces from 1 to %d", features.MaxPieces))
	case c.Pace < time.Millisecond || c.Pace > maxLoadPace:
		return usage(fmt.Sprintf("--pace must be from 1ms to %v", maxLoadPace))
	}
	if err := loadtest.CheckConnectionLimit(2 * c.Streams); err != nil { // Each stream also needs a connection to the model.
		return err
	}
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return fmt.Errorf("start the fake model server: %w", err)
	}
	model := &fakemodel.Server{Pace: c.Pace, DiscardRequests: true}
	server := &http.Server{Handler: model, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(ln) }() // A failure surfaces as failed answers.
	flags := loadFlags{Spawn: true, Dir: c.Dir, Profile: c.Profile, reportFlags: c.reportFlags}
	plan := loadtest.Plan{Kind: "assistant", Users: c.Streams, Pieces: c.Pieces, Pace: c.Pace}
	err = flags.measure(plan, c.Streams, func(ctx context.Context, s *loadtest.Server, p loadtest.Plan) (*loadtest.Report, error) {
		return features.Assistant(ctx, s, p, model)
	}, loadAssistant("http://"+ln.Addr().String(), c.Streams)...)
	return errors.Join(err, server.Close())
}

// loadAssistant returns the server settings that configure the test's assistant.
func loadAssistant(url string, streams int) []string {
	const at = "assistants." + features.AssistantName
	return []string{at + ".url=" + url + "/v1", at + ".model=" + fakemodel.Model, fmt.Sprint(at, ".max_streams=", streams)}
}
