package console

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/gateway/wire"
	"kith/internal/monitor"
	"kith/internal/service/files"
)

// This is the only part of the console that shows message content, and only for cases assigned to the
// operator.

// chunkBytes limits the file data in one response.
const chunkBytes = 4 << 20

// pendingCase is a report that awaits the operator's decision.
type pendingCase struct {
	Conversation uint64            `json:"conversation"`
	Case         uint64            `json:"case"`
	Kind         string            `json:"kind"`
	Severe       bool              `json:"severe"`
	Since        time.Time         `json:"since"`
	Place        *conversationInfo `json:"place"`
}

type reportsRequest struct {
	tenantRequest
	After string `json:"after"` // the previous page's Next
}

// pendingCases is a page of pending cases.
type pendingCases struct {
	Items []pendingCase `json:"items"`
	Next  string        `json:"next,omitempty"`
}

func (c *Console) reports(operator string, req reportsRequest) (pendingCases, error) {
	p := pendingCases{Items: []pendingCase{}}
	t, err := c.tenant(operator, req.tenantRequest)
	if err == nil {
		err = t.auditView("report.list", "", "")
	}
	if err != nil {
		return p, err
	}
	reply, err := t.call("", &pb.WaitingReportsRequest{Cursor: req.After, Limit: pageSize})
	if err != nil {
		return p, err
	}
	list := reply.(*pb.WaitingReportsResponse)
	p.Next = list.Cursor
	for _, one := range list.Cases {
		p.Items = append(p.Items, pendingCase{one.ConversationId, one.CaseId, strings.ToLower(one.Kind.String()), one.Severe, timeFromMillis(one.At), t.place(one.ConversationId)})
	}
	return p, nil
}

// place describes a conversation, or returns nil if it cannot be read.
func (t tenant) place(id uint64) (found *conversationInfo) {
	_ = t.browse(entity.Conversation(t.number, id), func(v *entity.View) { found = conversationInfoOf(v) }) // One damaged conversation must not hide other reports.
	return found
}

// reportNotices returns a notice if reports await review. The notice identifies no user, so it needs no
// audit record.
func (t tenant) reportNotices() []monitor.Notice {
	n := monitor.Notice{What: "Reports need review in " + t.name, Page: "reports", Tenant: t.name}
	reply, err := t.call("", &pb.WaitingReportsRequest{Limit: 1})
	if err != nil {
		n.What, n.Why = "The reports in "+t.name+" cannot be read", err.Error()
		return []monitor.Notice{n}
	}
	all := reply.(*pb.WaitingReportsResponse).All
	if all.GetSevere()+all.GetOthers() == 0 {
		return nil
	}
	n.Why = fmt.Sprintf("Child safety or illegal content: %d. Other: %d.", all.Severe, all.Others)
	return []monitor.Notice{n}
}

type caseRequest struct {
	tenantRequest
	Conversation uint64 `json:"conversation"`
	Case         uint64 `json:"case"`
}

// findCase returns a case assigned to the operator, after recording the access in the audit log.
func (c *Console) findCase(operator string, req caseRequest) (tenant, *pb.ReportCaseItem, error) {
	t, err := c.tenant(operator, req.tenantRequest)
	if err != nil {
		return t, nil, err
	}
	reply, err := t.call("", &pb.ListReportsRequest{ConversationId: req.Conversation, CaseId: req.Case})
	if err != nil {
		return t, nil, err
	}
	found := reply.(*pb.ListReportsResponse).Cases
	if len(found) == 0 || found[0].Id != req.Case || !found[0].About.ForOperator {
		return t, nil, errConsoleReportNotFound
	}
	return t, found[0], t.auditView("report.view", "", "")
}

type openCase struct {
	Place *conversationInfo `json:"place"`
	Files []string          `json:"files"` // refs
	Item  json.RawMessage   `json:"item"`  // as in Reports.List
}

func (c *Console) report(operator string, req caseRequest) (openCase, error) {
	t, item, err := c.findCase(operator, req)
	if err != nil {
		return openCase{}, err
	}
	text, err := wire.AppendJSON(nil, item)
	return openCase{t.place(req.Conversation), append([]string{}, conversation.Files(item.Content)...), text}, err
}

// fileChunkRequest asks for a part of a reported file.
type fileChunkRequest struct {
	caseRequest
	Ref  string `json:"ref"`
	From uint32 `json:"from"` // zero-based chunk index
}

// fileChunk is a part of a reported file.
type fileChunk struct {
	Kind string `json:"kind"`
	Mime string `json:"mime"`
	Data []byte `json:"data"`
	More bool   `json:"more"`
}

func (c *Console) reportedFile(operator string, req fileChunkRequest) (fileChunk, error) {
	t, item, err := c.findCase(operator, req.caseRequest)
	if err != nil {
		return fileChunk{}, err
	}
	if !slices.Contains(conversation.Files(item.Content), req.Ref) {
		return fileChunk{}, errConsoleReportFileNotFound
	}
	f, err := c.Files.Find(entity.KeyCaller(t.number, actsAs, ""), &pb.FilePlace{Ref: req.Ref, ConversationId: req.Conversation}, files.Original)
	if err != nil {
		return fileChunk{}, err
	}
	from := int64(req.From) * chunkBytes
	if from >= f.Bytes {
		return fileChunk{}, entity.ErrFieldInvalid.With("from", "is past the end of the file")
	}
	body, err := f.Open(from, min(chunkBytes, f.Bytes-from), func() error { return nil })
	if err != nil {
		return fileChunk{}, err
	}
	data, err := io.ReadAll(body)
	return fileChunk{strings.ToLower(f.Kind.String()), f.Mime, data, from+chunkBytes < f.Bytes}, errors.Join(err, body.Close())
}

type decideRequest struct {
	caseRequest
	Do     string `json:"do"`     // "remove" and "dismiss" close the case; "hide" and "dissolve" apply to its tribe
	Reason string `json:"reason"` // for "remove"; shown to the author
}

// decide applies the operator's decision to a case. Like act, it writes the audit record first.
func (c *Console) decide(operator string, req decideRequest) (none, error) {
	t, _, err := c.findCase(operator, req.caseRequest)
	if err != nil {
		return none{}, err
	}
	var what string
	var call proto.Message
	switch id := req.Conversation; req.Do {
	case "remove":
		what, call = "remove reported content", &pb.DecideReportRequest{ConversationId: id, CaseId: req.Case, Remove: true, Reason: req.Reason}
	case "dismiss":
		what, call = "close a report", &pb.DecideReportRequest{ConversationId: id, CaseId: req.Case}
	case "hide":
		what, call = "hide a tribe", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_HIDDEN}
	case "dissolve":
		what, call = "delete a tribe", &pb.DissolveRequest{ConversationId: id}
	default:
		return none{}, entity.ErrFieldInvalid.With("do", "must be remove, dismiss, hide or dissolve")
	}
	if err = t.audit(what, ""); err == nil {
		_, err = t.call("", call)
	}
	return none{}, err
}
