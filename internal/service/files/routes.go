package files

import (
	"errors"
	"net/http"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

// Mount adds the upload and download routes and the gateway methods to h. Call it before Serve.
func (s *Service) Mount(h *httpapi.Server) (err error) {
	s.now = h.Now
	if s.links, err = newLinkCipher(randomLinkKey()); err != nil {
		return err
	}
	encryptedUploads := tusRoute(encryptedUploadsPath+"{id}", encryptedUploadRules, s.serveEncryptedUpload, http.MethodHead, http.MethodPatch)
	encryptedUploads.OptionsHeaders["Tus-Extension"] = "expiration,checksum"
	return errors.Join(h.Handle(s, "Files", "EncryptedFiles"), h.Mount(
		tusRoute(uploadsPath, uploadRules, s.createUpload, http.MethodPost),
		tusRoute(uploadsPath+"/{ref}", transferRules, s.serveUpload, http.MethodHead, http.MethodPatch, http.MethodDelete, http.MethodPost),
		httpapi.Route{Path: filesPath + "{ref}", Name: "file", Rules: fileRules, Middleware: s.withFileLink, Serve: s.serveDownload},
		encryptedUploads,
		httpapi.Route{Path: encryptedFilesPath + "{id}", Name: "file", Rules: fileRules, Serve: s.serveEncryptedDownload},
	))
}

// Answer implements httpapi.Handler.
func (s *Service) Answer(info *httpapi.RequestInfo, req proto.Message) (proto.Message, error) {
	switch req := req.(type) {
	case *pb.BeginEncryptedFileRequest:
		return s.beginEncrypted(info.Caller, req)
	case *pb.DeleteEncryptedFileRequest:
		return s.deleteEncrypted(info.Caller.Tenant, req)
	}
	return s.createLink(info, req.(*pb.LinkFileRequest).File)
}

func tusRoute(path, rules string, serve httpapi.HandlerFunc, methods ...string) httpapi.Route {
	return httpapi.Route{
		Path: path, Name: "upload", Methods: methods, Rules: rules, Middleware: withTusVersion, Serve: serve,
		OptionsHeaders: map[string]string{
			"Tus-Resumable": tusVersion, "Tus-Version": tusVersion, "Tus-Extension": tusExtensions, "Tus-Checksum-Algorithm": "sha1,sha256",
		},
		CORSHeaders: []string{
			"Tus-Resumable", "Tus-Version", "Tus-Extension", "X-HTTP-Method-Override",
			"Upload-Offset", "Upload-Length", "Upload-Expires", "Upload-Metadata", "Upload-Checksum",
		},
	}
}
