package server

import (
	"fmt"
	"io/fs"
	"net/http"

	"kith.example/gateway/httpapi"
)

// mountPortalPage serves the developer portal. It is the web client's page, whose script checks the path.
func (n *Node) mountPortalPage(h *httpapi.Server) error {
	const path, file = "/developers", "index.html"
	if !n.Config.Web || !n.Config.HasPlatform() {
		return nil
	}
	page, err := fs.ReadFile(n.webClient.Files, file)
	if err != nil {
		return fmt.Errorf("load the developer portal: %w", err)
	}
	redirect := func(x *httpapi.Exchange) *httpapi.Problem {
		x.Ctx.Response.Header.Set("Location", path)
		x.Ctx.SetStatusCode(http.StatusMovedPermanently)
		return nil
	}
	return h.Mount(
		httpapi.Route{Path: path, Name: "page", Serve: httpapi.StaticFile(file, page, false)},
		httpapi.Route{Path: path + "/", Name: "page", Serve: redirect},
	)
}
