package httpapi

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
)

const (
	// minAttachmentRate is the minimum download speed in bytes per second, enforced after transferGrace. A
	// slower client could hold its connection for hours.
	minAttachmentRate = 16 << 10
	transferGrace     = 30 * time.Second
)

// A Conn is a request's connection, for routes that stream or wait. When the server runs out of
// connections, it evicts one that is not busy. A connection is busy from the moment the server has read
// the body until Route.Serve returns.
type Conn interface {
	net.Conn
	// MarkBusy protects the connection from eviction. The route must limit its busy connections, and set
	// deadlines on them.
	MarkBusy()
	// MarkIdle makes the connection evictable again.
	MarkIdle()
	// Watch calls left if the client disconnects or sends more data before stop is called.
	Watch(left func()) (stop func())
}

// Conn returns the request's connection.
func (x *Exchange) Conn() Conn { return x.Ctx.Conn().(*conn) }

// Watch implements Conn. Reading is the only way to detect a disconnect while nothing is being written.
func (c *conn) Watch(left func()) (stop func()) {
	var stopped atomic.Bool
	done := make(chan struct{})
	_ = c.SetReadDeadline(time.Time{}) // If this fails, Read fails too.
	go func() {                        // stop unblocks this goroutine by setting a read deadline.
		defer close(done)
		if n, _ := c.Conn.Read(make([]byte, 1)); n > 0 || !stopped.Load() {
			left()
			_ = c.Conn.Close()
		}
	}()
	return func() {
		stopped.Store(true)
		_ = c.SetReadDeadline(time.Now())
		<-done
		_ = c.SetReadDeadline(time.Time{})
	}
}

// An Attachment is a download that is generated while it is sent.
type Attachment struct {
	Name        string // the file name that the browser suggests
	ContentType string
	// Write runs in a new goroutine. If it fails, the connection is aborted so that the client can detect
	// the truncation.
	Write func(to io.Writer) error
	Sent  *atomic.Int64 // counts the bytes transferred; may be nil
}

// SendAttachment responds with a. It disconnects a client that reads less than 16 KiB per second.
func (x *Exchange) SendAttachment(a Attachment) {
	a.Stream(x.Ctx, func(p any) { x.server.logPanic(x.route.Name, p) })
}

// Stream sends the attachment as the response to a request of a BaseServer. It calls panicked if Write panics.
func (a Attachment) Stream(ctx *fasthttp.RequestCtx, panicked func(any)) {
	r, w := io.Pipe()
	go func() { // Exits at the latest when the response ends and r is closed.
		err := error(nil)
		defer func() {
			if p := recover(); p != nil {
				panicked(p)
				err = fmt.Errorf("panic: %T", p)
			}
			_ = w.CloseWithError(err) // Closing a pipe never fails.
		}()
		err = a.Write(w)
	}()
	ctx.SetContentType(a.ContentType)
	ctx.Response.Header.Set(fasthttp.HeaderContentDisposition, fmt.Sprintf("attachment; filename=%q", a.Name))
	ctx.SetBodyStream(&attachmentBody{PipeReader: r, conn: ctx.Conn().(*conn), began: time.Now(), bytes: cmp.Or(a.Sent, new(atomic.Int64))}, -1)
}

// TransferDeadline returns the deadline for transferring bytes at rate bytes per second, after a grace
// period of 30 seconds.
func TransferDeadline(began time.Time, bytes, rate int64) time.Time {
	return began.Add(transferGrace + time.Duration(bytes/rate)*time.Second)
}

// attachmentBody streams an attachment and enforces a minimum transfer rate.
type attachmentBody struct {
	*io.PipeReader
	conn  *conn
	began time.Time
	bytes *atomic.Int64
}

// Read implements io.Reader.
func (b *attachmentBody) Read(to []byte) (int, error) {
	if b.bytes.Load() == 0 {
		b.conn.MarkBusy() // The connection was marked idle when the handler returned.
	}
	if err := b.conn.SetWriteDeadline(TransferDeadline(b.began, b.bytes.Load(), minAttachmentRate)); err != nil {
		return 0, err
	}
	n, err := b.PipeReader.Read(to)
	b.bytes.Add(int64(n))
	return n, err
}

// Close implements io.Closer. The server calls it when the response has ended.
func (b *attachmentBody) Close() error {
	b.conn.MarkIdle()
	return b.PipeReader.Close()
}
