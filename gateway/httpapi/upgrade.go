package httpapi

import (
	"bytes"
	"fmt"
	"net"

	"github.com/valyala/fasthttp"
)

// An upgradable is a connection that can return to its event loop as a WebSocket. Package
// socket implements it.
type upgradable interface {
	Upgradable() bool
	Upgrade(request []byte) error
}

var webSocket = []byte("websocket")

// withUpgrade returns a connection to its event loop if the client requests a WebSocket after
// other requests. Browsers open a new connection for a WebSocket, but proxies may reuse one.
func (s *Server) withUpgrade(next HandlerFunc) HandlerFunc {
	return func(x *Exchange) *Problem {
		c := x.Ctx.Conn().(*conn)
		origin, ok := c.Conn.(upgradable)
		asks := x.Ctx.IsGet() && bytes.EqualFold(x.Ctx.Request.Header.Peek(fasthttp.HeaderUpgrade), webSocket)
		if !ok || !asks || !origin.Upgradable() || !c.inspector.alone(&x.Ctx.Request) {
			return next(x)
		}
		request := fmt.Appendf(nil, "GET %s HTTP/1.1\r\n%s", x.Ctx.RequestURI(), x.Ctx.Request.Header.RawHeaders())
		x.Ctx.HijackSetNoResponse(true)
		x.Ctx.Hijack(func(net.Conn) { // fasthttp closes the connection when this function returns.
			c.MarkBusy()
			if err := origin.Upgrade(request); err != nil {
				s.log.Warn("websocket upgrade failed", "error", err)
			}
		})
		return nil
	}
}
