package signin

import (
	"net/http"

	"kith.example/gateway/httpapi"
	"kith.example/gateway/ratelimit"
)

// Mount adds the sign-in methods to h and, on a development server, the page of the Mailbox.
func (s *Service) Mount(h *httpapi.Server) error {
	if err := h.Handle(s, "SignIn", "Credentials", "Users"); err != nil || s.Mailbox == nil {
		return err
	}
	return h.Mount(httpapi.Route{Path: MailboxPath, Name: "page", Methods: []string{http.MethodGet}, Serve: s.Mailbox.serve})
}

// serve shows the codes on an auto-refreshing page, only to browsers on this machine. It requires a
// loopback host name to prevent DNS rebinding.
func (m *Mailbox) serve(x *httpapi.Exchange) *httpapi.Problem {
	if !ratelimit.IsLoopback(x.Host()) || x.Ctx.Request.Header.Peek("X-Forwarded-For") != nil {
		return httpapi.ProblemOf(errLocalOnly)
	}
	x.Ctx.Response.Header.Set("Refresh", "3")
	x.Ctx.SetContentType("text/plain; charset=utf-8")
	x.Ctx.SetBodyString(m.Text())
	return nil
}
