package console

import (
	"fmt"
	"strings"
	"time"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/gateway/adminapi"
)

// conversationInfo describes a conversation without its messages.
type conversationInfo struct {
	ID       uint64        `json:"id"`
	Type     string        `json:"type"`
	Name     string        `json:"name,omitempty"`
	Size     uint32        `json:"size"`     // number of members
	Messages uint64        `json:"messages"` // total number ever sent
	Created  time.Time     `json:"created,omitzero"`
	Active   time.Time     `json:"active,omitzero"`   // time of the last event
	Members  *Page[member] `json:"members,omitempty"` // omitted in lists
}

type member struct {
	User   string    `json:"user"`
	Role   string    `json:"role"`
	Joined time.Time `json:"joined,omitzero"`
}

func conversationInfoOf(v *entity.View) *conversationInfo {
	info, ok := conversation.Info.Get(v)
	if !ok {
		return nil
	}
	head := v.Head()
	return &conversationInfo{
		v.Self().ID, strings.ToLower(info.Type.String()), info.Name, info.Members, head.Ordinal,
		timeFromMillis(info.CreatedAt), timeFromMillis(head.At), nil,
	}
}

func (c *Console) conversations(operator string, req listRequest) (Page[*conversationInfo], error) {
	return list(c, operator, req, pb.Kind_CONVERSATION, "conversation.list", conversationInfoOf)
}

type conversationRequest struct {
	listRequest        // paginates the members
	ID          uint64 `json:"id"`
}

func (c *Console) conversation(operator string, req conversationRequest) (found *conversationInfo, err error) {
	t, err := c.tenant(operator, req.tenantRequest)
	if err != nil {
		return nil, err
	}
	ref := entity.Conversation(t.number, req.ID)
	err = c.browse(ref, func(v *entity.View) {
		found = conversationInfoOf(v)
		if found != nil {
			found.Members = members(v, req.After)
		}
	})
	switch {
	case err != nil:
		return nil, err
	case found == nil:
		return nil, errConsoleConversationNotFound.With(t.name)
	}
	return found, t.auditView("conversation.view", "", fmt.Sprint("c:", ref.ID))
}

func members(v *entity.View, after uint64) *Page[member] {
	p := &Page[member]{Items: []member{}}
	for key := range conversation.CurrentMembers.ScanAfter(v, nil, pb.CurrentMemberKey{User: after}) {
		if len(p.Items) == pageSize {
			p.Next = after
			break
		}
		m, _ := conversation.Members.Get(v, pb.MemberKey(key))
		p.Items = append(p.Items, member{m.GetUserId(), strings.ToLower(m.GetRole().String()), timeFromMillis(m.GetJoinedAt())})
		after = key.User
	}
	return p
}

type liveRequest struct {
	tenantRequest
	After adminapi.TailCursor `json:"after"`
	Who   string              `json:"who"` // an arbitrary ID that is unique to the browser tab
}

// live returns recent events like `kith tail --all`, but never includes message content.
func (c *Console) live(operator string, req liveRequest) (adminapi.TailResult, error) {
	t, err := c.tenant(operator, req.tenantRequest)
	if err == nil {
		err = t.auditView("activity.watch", "", "")
	}
	if err != nil {
		return adminapi.TailResult{}, err
	}
	return c.Admin.Tail(operator, adminapi.TailRequest{Who: "console " + req.Who, Tenant: t.name, After: req.After})
}
