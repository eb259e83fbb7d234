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

// The console shows content only here, and only of the cases that are for the operator.

// chunkBytes is how much of a file one answer has.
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
	After string `json:"after"` // next of the page before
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
		err = t.recordInspection("listed reports", entity.Ref{})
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

// place returns nil for a conversation that is damaged: that must not hide the other reports.
func (t tenant) place(id uint64) (found *conversationInfo) {
	_ = t.browse(entity.Conversation(t.number, id), func(v *entity.View) { found = conversationInfoOf(v) }) // See above.
	return found
}

// reportNotices says that reports wait. It names nobody, so it is no look at people.
func (t tenant) reportNotices() []monitor.Notice {
	n := monitor.Notice{What: "Reports wait for you in " + t.name, Page: "reports", Tenant: t.name}
	reply, err := t.call("", &pb.WaitingReportsRequest{Limit: 1})
	if err != nil {
		n.What, n.Why = "The reports in "+t.name+" cannot be read", err.Error()
		return []monitor.Notice{n}
	}
	all := reply.(*pb.WaitingReportsResponse).All
	if all.GetSevere()+all.GetOthers() == 0 {
		return nil
	}
	n.Why = fmt.Sprintf("About danger to a child or something illegal: %d. Others: %d.", all.Severe, all.Others)
	return []monitor.Notice{n}
}

type caseRequest struct {
	tenantRequest
	Conversation uint64 `json:"conversation"`
	Case         uint64 `json:"case"`
}

// findCase returns a case that is for the operator, when it is durable that they look at it.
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
		return t, nil, entity.Errorf(entity.NotFound, "no such report waits for you; it may have been decided")
	}
	return t, found[0], t.recordInspection("looked at a report", entity.Conversation(t.number, req.Conversation))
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
	From uint32 `json:"from"` // number of the piece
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
		return fileChunk{}, entity.Errorf(entity.NotFound, "the report has no such file")
	}
	f, err := c.Files.Find(entity.KeyCaller(t.number, actsAs, ""), &pb.FilePlace{Ref: req.Ref, ConversationId: req.Conversation}, files.Original)
	if err != nil {
		return fileChunk{}, err
	}
	from := int64(req.From) * chunkBytes
	if from >= f.Bytes {
		return fileChunk{}, entity.Errorf(entity.Invalid, "the file has no such piece")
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
	Do     string `json:"do"`     // "remove" and "dismiss" close the case; "hide" and "dissolve" are about its tribe
	Reason string `json:"reason"` // for "remove"; the author reads it
}

// decide is recorded first, like act.
func (c *Console) decide(operator string, req decideRequest) (none, error) {
	t, _, err := c.findCase(operator, req.caseRequest)
	if err != nil {
		return none{}, err
	}
	var what string
	var call proto.Message
	switch id := req.Conversation; req.Do {
	case "remove":
		what, call = "remove what was reported", &pb.DecideReportRequest{ConversationId: id, CaseId: req.Case, Remove: true, Reason: req.Reason}
	case "dismiss":
		what, call = "close a report", &pb.DecideReportRequest{ConversationId: id, CaseId: req.Case}
	case "hide":
		what, call = "hide a tribe", &pb.ChangeTribeRequest{ConversationId: id, Visibility: pb.Conversation_HIDDEN}
	case "dissolve":
		what, call = "dissolve a tribe", &pb.DissolveRequest{ConversationId: id}
	default:
		return none{}, entity.Errorf(entity.Invalid, "do must be remove, dismiss, hide or dissolve")
	}
	if err = c.Host.RecordAudit(t.inspection("asked to "+what, entity.Conversation(t.number, req.Conversation))); err == nil {
		_, err = t.call("", call)
	}
	return none{}, err
}
