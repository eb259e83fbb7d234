package httpapi

import (
	"bufio"
	"bytes"
	"net"
	"testing"
	"time"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// BenchmarkQuery measures the handling of one query, from request bytes to response bytes. It uses no socket, and the
// Submitter replies immediately.
func BenchmarkQuery(b *testing.B) {
	fx := prepare(b, nil)
	fx.server.submitter = staticSubmitter{&pb.HistoryResponse{MoreBefore: true}}
	body := `{"conversation_id":5,"limit":50}`
	raw := []byte("POST /v1/Messages.History HTTP/1.1\r\nHost: localhost:8080\r\nUser-Agent: curl/8\r\nAccept: */*\r\n" +
		"Authorization: Bearer " + fx.token(b, "one", "ann", "phone") + "\r\nContent-Type: application/json\r\n" +
		"Content-Length: 32\r\n\r\n" + body)
	var ctx fasthttp.RequestCtx
	ctx.Init2(&conn{Conn: nopConn{}, listener: &listener{}}, nil, true)
	in := bytes.NewReader(raw)
	buffered := bufio.NewReaderSize(in, 8<<10)
	out := bufio.NewWriterSize(discard{}, 4<<10)
	b.ReportAllocs()
	for b.Loop() {
		in.Reset(raw)
		buffered.Reset(in)
		ctx.Request.Reset()
		ctx.Response.Reset()
		if err := ctx.Request.Header.Read(buffered); err != nil {
			b.Fatal(err)
		}
		ctx.Request.SetBodyStream(buffered, len(body))
		fx.server.serve(&ctx)
		if ctx.Response.StatusCode() != fasthttp.StatusOK {
			b.Fatalf("%d %s", ctx.Response.StatusCode(), ctx.Response.Body())
		}
		if err := ctx.Response.Write(out); err != nil {
			b.Fatal(err)
		}
	}
}

// staticSubmitter answers every call with one page.
type staticSubmitter struct{ page *pb.HistoryResponse }

func (q staticSubmitter) Submit(_ *entity.Call, done func(entity.Result)) {
	done(entity.Result{Reply: q.page})
}

// nopConn is a connection without a socket.
type nopConn struct{ net.Conn }

func (nopConn) SetReadDeadline(time.Time) error { return nil }

// discard is a socket that accepts everything and stores nothing.
type discard struct{}

func (discard) Write(p []byte) (int, error) { return len(p), nil }
