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
func (s *Server) withUpgrade(next handlerFunc) handlerFunc {
	return func(x *exchange) *problem {
		c := x.ctx.Conn().(*conn)
		origin, ok := c.Conn.(upgradable)
		asks := x.ctx.IsGet() && bytes.EqualFold(x.ctx.Request.Header.Peek(fasthttp.HeaderUpgrade), webSocket)
		if !ok || !asks || !origin.Upgradable() || !c.inspector.alone(&x.ctx.Request) {
			return next(x)
		}
		request := fmt.Appendf(nil, "GET %s HTTP/1.1\r\n%s", x.ctx.RequestURI(), x.ctx.Request.Header.RawHeaders())
		x.ctx.HijackSetNoResponse(true)
		x.ctx.Hijack(func(net.Conn) { // fasthttp closes the connection when this function returns.
			c.markBusy()
			if err := origin.Upgrade(request); err != nil {
				s.log.Warn("websocket upgrade failed", "error", err)
			}
		})
		return nil
	}
}
