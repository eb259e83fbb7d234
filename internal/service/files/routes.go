package files

import (
	"errors"
	"net/http"

	"kith/gateway/httpapi"
)

// Mount adds the upload and download routes and Files.Link to h. Call it before Serve.
func (s *Service) Mount(h *httpapi.Server) (err error) {
	s.now = h.Now
	if s.links, err = newLinkCipher(randomLinkKey()); err != nil {
		return err
	}
	return errors.Join(h.Handle(s, "Files"), h.Mount(
		tusRoute(uploadsPath, s.createUpload, http.MethodPost),
		tusRoute(uploadsPath+"/{ref}", s.serveUpload, http.MethodHead, http.MethodPatch, http.MethodDelete, http.MethodPost),
		httpapi.Route{Path: filesPath + "{ref}", Name: "file", Rules: fileRules, Middleware: s.withFileLink, Serve: s.serveDownload},
	))
}

func tusRoute(path string, serve httpapi.HandlerFunc, methods ...string) httpapi.Route {
	return httpapi.Route{
		Path: path, Name: "upload", Methods: methods, Rules: uploadRules, Middleware: withTusVersion, Serve: serve,
		OptionsHeaders: map[string]string{
			"Tus-Resumable": tusVersion, "Tus-Version": tusVersion, "Tus-Extension": tusExtensions, "Tus-Checksum-Algorithm": "sha1,sha256",
		},
		CORSHeaders: []string{
			"Tus-Resumable", "Tus-Version", "Tus-Extension", "X-HTTP-Method-Override",
			"Upload-Offset", "Upload-Length", "Upload-Expires", "Upload-Metadata", "Upload-Checksum",
		},
	}
}
