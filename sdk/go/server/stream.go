package server

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
)

const (
	// maxStreamBytes is the server's limit for a stream's text. Requests are in protobuf, which does not escape it.
	maxStreamBytes = 32 << 10
	// minWritePause is the shortest pause between writes.
	minWritePause = 100 * time.Millisecond
	// pausePerByte makes the pause grow to a second, because each write has the whole text.
	pausePerByte = time.Second / maxStreamBytes
	// writeRetryPause follows a write that has failed temporarily.
	writeRetryPause = time.Second
	// keepAliveInterval is how often an unchanged text is repeated. The server ends a stream after a minute.
	keepAliveInterval = 20 * time.Second
)

// StreamOptions configure [Client.StreamMessage]. All are optional.
type StreamOptions struct {
	ReplyTo         uint64 // the seq of the message to answer; only its author and moderators can then stop the stream
	Provider, Model string // for the message's Generated field; up to 64 characters each
}

// A StreamResult says how a streamed message ended.
type StreamResult struct {
	Seq      uint64 // of the message; 0 if the text was blank, or if Ended is set
	TooLarge bool   // the text was cut off
	Ended    bool   // a reader stopped the stream, or it timed out; the server keeps the text that it had
}

// StreamMessage shows Markdown in a chat or thread while pieces yields it, and then sends it as one message. Call it on a
// client from [Client.AsUser]. It stops reading at 32 KiB, or at the first piece after a reader has stopped the stream.
//
// If pieces yields an error, ctx ends or the server rejects the text, it sends the text so far with the ending FAILED,
// and returns that error.
func (c *Client) StreamMessage(ctx context.Context, chatID uint64, pieces iter.Seq2[string, error], opts StreamOptions) (StreamResult, error) {
	start := &api.StartStreamRequest{ConversationId: chatID, ReplyTo: opts.ReplyTo, Provider: opts.Provider, Model: opts.Model}
	started, err := Call(ctx, c, api.StreamsStart, start)
	if err != nil {
		return StreamResult{}, err
	}
	w := &streamWriter{client: *c, chatID: chatID, streamID: started.StreamId}
	w.client.MaxRetries = -1 // The next write has newer text.
	tooLarge, err := w.copy(ctx, pieces)
	if hasEnded(w.err) {
		return StreamResult{Ended: true}, err
	}
	finish := &api.FinishStreamRequest{ConversationId: chatID, StreamId: w.streamID, Text: w.text()}
	if w.err != nil {
		finish.Text = w.accepted
	}
	if err = cmp.Or(err, w.err, ctx.Err()); err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), attemptTimeout)
		defer cancel()
		finish.Ending = api.Generated_FAILED
		resp, _ := Call(ctx, c, api.StreamsFinish, finish) // If this fails too, the server ends the stream after a minute.
		return StreamResult{Seq: resp.GetSeq()}, err
	}
	if tooLarge {
		finish.Ending = api.Generated_TOO_LARGE
	}
	resp, err := Call(ctx, c, api.StreamsFinish, finish)
	if hasEnded(err) {
		return StreamResult{Ended: true}, nil
	}
	return StreamResult{Seq: resp.GetSeq(), TooLarge: tooLarge}, err
}

// A streamWriter sends the growing text of one stream.
type streamWriter struct {
	client           Client
	chatID, streamID uint64

	// The writing goroutine owns these until it exits.
	accepted string
	err      error

	mu   sync.Mutex // guards read
	read []byte     // up to maxStreamBytes
}

// copy reads pieces while a goroutine writes them. It returns once no write is in flight.
func (w *streamWriter) copy(ctx context.Context, pieces iter.Seq2[string, error]) (tooLarge bool, _ error) {
	done := make(chan struct{})
	exited := make(chan struct{})
	go func() { // Exits when done is closed, or after a permanent error.
		defer close(exited)
		w.err = w.write(ctx, done)
	}()
	defer func() {
		close(done)
		<-exited
	}()
	for piece, err := range pieces {
		if err != nil {
			return false, err
		}
		select {
		case <-exited:
			return false, nil
		default:
		}
		if !w.add(piece) {
			return true, nil
		}
	}
	return false, nil
}

// add appends as much of a piece as fits, and reports whether that is all of it.
func (w *streamWriter) add(piece string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := min(len(piece), maxStreamBytes-len(w.read))
	w.read = append(w.read, piece[:n]...)
	return n == len(piece)
}

// text returns the text so far as valid UTF-8. It omits a last character that is incomplete.
func (w *streamWriter) text() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	end := len(w.read)
	for i := max(0, end-utf8.UTFMax+1); i < end; i++ {
		if !utf8.FullRune(w.read[i:]) {
			end = i
		}
	}
	return strings.ToValidUTF8(string(w.read[:end]), "?") // U+FFFD could exceed the limit.
}

func (w *streamWriter) write(ctx context.Context, done <-chan struct{}) error {
	writtenAt := time.Now()
	for pause := minWritePause; ; {
		select {
		case <-time.After(pause):
		case <-done:
			return nil
		case <-ctx.Done():
			return nil
		}
		text := w.text()
		pause = max(minWritePause, time.Duration(len(text))*pausePerByte)
		if text == w.accepted && time.Since(writtenAt) < keepAliveInterval {
			continue
		}
		_, err := Call(ctx, &w.client, api.StreamsWrite, &api.WriteStreamRequest{ConversationId: w.chatID, StreamId: w.streamID, Text: text})
		switch {
		case err == nil:
			w.accepted = text
			writtenAt = time.Now()
		case ctx.Err() != nil || kith.ErrorOf(err).Retryable:
			pause = writeRetryPause
		default:
			return err
		}
	}
}

func hasEnded(err error) bool {
	e, ok := errors.AsType[*kith.Error](err)
	return ok && e.Reason == "stream_ended"
}
