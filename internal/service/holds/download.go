package holds

import (
	"fmt"
	"io"
	"strconv"

	"github.com/valyala/fasthttp"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
)

// Mount adds the download route to h.
func (s *Service) Mount(h *httpapi.Server) error {
	return h.Mount(httpapi.Route{
		Path: "/v1/cases/{case_id}/copies/{copy_id}", Name: "case_copy", Methods: []string{fasthttp.MethodGet}, Rules: "Cases.Approve", Serve: s.download,
	})
}

// download streams a copy, after the case has authorized and audited the download.
func (s *Service) download(x *httpapi.Exchange) *httpapi.Problem {
	caseID, caseErr := strconv.ParseUint(x.PathValue("case_id"), 10, entity.NumberBits)
	copyID, copyErr := strconv.ParseUint(x.PathValue("copy_id"), 10, entity.NumberBits)
	if caseErr != nil || copyErr != nil {
		return httpapi.ProblemOf(entity.ErrFieldInvalid.With("path", "must contain the numeric IDs of a case and a copy"))
	}
	reply, problem := x.Call(&pb.DownloadDataCopyRequest{CaseId: caseID, CopyId: copyID})
	if problem != nil {
		return problem
	}
	who := x.Caller
	allowed := x.AccessCheck()
	x.SendAttachment(httpapi.Attachment{Name: fmt.Sprintf("case-%d-%d.zip", caseID, copyID), ContentType: "application/zip", Write: func(to io.Writer) error {
		for _, part := range reply.(*pb.DownloadDataCopyResponse).Parts {
			if err := s.Files.SendPart(checkedWriter{to, allowed}, who, part); err != nil {
				return err
			}
		}
		return nil
	}})
	return nil
}

// checkedWriter aborts a download when its device is signed out.
type checkedWriter struct {
	to      io.Writer
	allowed func() error
}

// Write implements io.Writer.
func (w checkedWriter) Write(b []byte) (int, error) {
	if err := w.allowed(); err != nil {
		return 0, err
	}
	return w.to.Write(b)
}
