// Package servicemessages delivers the operator's announcements to a read-only chat of each recipient.
//
// The tenant's entity stores each message, and sends it in batches (delivery.go). A batch commits its tells
// together with the cursor of the next batch, so a crash neither skips nor repeats a user. recipients.go and
// notices.go run on the recipients, and incidents.go publishes the notices of incident cases.
// account_notices.go writes the notices that the server sends by itself.
package servicemessages

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/trust"
	"kith.example/actors/user"
)

// Feature implements the ServiceMessages service and the case outcome NOTIFY.
var Feature = entity.Feature{Name: "servicemessages", Parts: []entity.Part{
	entity.Command(send),
	entity.Query(get),
	entity.Query(list),
	entity.Command(cancel),
	entity.Command(sendBatch),
	entity.Command(countEmail),
	entity.Command(expire),
	entity.Command(announceRestore),

	trust.DefineOutcome(pb.CaseDecision_NOTIFY, trust.Outcome{
		Kinds: []pb.Case_Kind{pb.Case_INCIDENT}, Validate: validateIncident, Apply: notify,
		NeedsApproval: func(entity.Viewer, *pb.Case) bool { return true },
	}),
	entity.Command(publishIncident),
	entity.Query(listIncidents),

	entity.Query(scanUsers),
	entity.Query(recipient),
	entity.Command(deliver),
	entity.Query(getSettings),
	entity.Command(setSettings),

	entity.After(onAccountIdle),
	entity.Command(sendAccountNotice),
	entity.Command(storeNotice),
	entity.Query(securityNotices),
	entity.Query(pendingEmail),
	entity.Command(finishEmail),
	entity.ConsumedBy(entity.Consumer{Name: "email", Events: []proto.Message{&pb.SecurityEmailDue{}}}),
}}

const (
	// maxTitleChars and maxTextChars keep a message within the length of an ordinary one.
	maxTitleChars = 100
	maxTextChars  = 3900
	// maxListed limits a list of recipients to about the size of one request.
	maxListed = 1000
	// maxActive limits a tenant's unfinished deliveries and dry runs. Incident notices are exempt.
	maxActive = 20
)

var (
	messages = entity.TableBy[pb.ServiceMessageKey]()
	counters = entity.OneRow[pb.ServiceMessageCounters]()

	marketingEnabled = policy.NewBool("marketing", true, policy.Setting[bool]{
		Profiles: map[string]bool{"chatters": false},
		Promised: map[string][2]bool{"chatters": {false, false}},
		About:    "lets users opt in to marketing messages from the operator. The chatters profile promises to send none."})
	marketing = policy.NewPurpose("marketing", 1, "to send you news and offers in the Service Notifications chat", marketingEnabled)

	securityEmails = policy.NewBool("security_emails", true, policy.Setting[bool]{
		Profiles: map[string]bool{"chatters": false},
		About:    "also sends security notices, incident notices and inactivity warnings to a user's sign-in email address. The chatters profile promises to use that address only for codes."})
)

func send(tx *entity.Tx, req *pb.SendServiceMessageRequest) (*pb.SendServiceMessageResponse, error) {
	authorize := requireSender
	if req.DryRun {
		authorize = requireReader
	}
	if err := cmp.Or(authorize(tx), validateCategory(tx, req.Category), validateAudience(tx, req.Audience)); err != nil {
		return nil, err
	}
	if counters.Edit(tx).Active >= maxActive {
		return nil, errTooManyActive
	}
	m := &pb.ServiceMessage{Category: req.Category, DryRun: req.DryRun}
	action := "service_message.count"
	if !req.DryRun {
		if err := cmp.Or(validateTitle(req.Title), requireText("text", req.Text, maxTextChars)); err != nil {
			return nil, err
		}
		m.Text = &pb.Text{}
		action = "service_message.send"
		appendSection(m.Text, req.Title, req.Text)
	}
	start(tx, m, req.Audience)
	trust.Audit(tx, action, nil)
	return &pb.SendServiceMessageResponse{Id: m.Id}, nil
}

func get(v *entity.View, req *pb.GetServiceMessageRequest) (*pb.GetServiceMessageResponse, error) {
	if err := requireReader(v); err != nil {
		return nil, err
	}
	m, ok := messages.Get(v, pb.ServiceMessageKey{Id: req.Id})
	if !ok {
		return nil, errNotFound
	}
	return &pb.GetServiceMessageResponse{Message: m}, nil
}

func list(v *entity.View, req *pb.ListServiceMessagesRequest) (*pb.ListServiceMessagesResponse, error) {
	last, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err := cmp.Or(requireReader(v), err); err != nil {
		return nil, err
	}
	rows := messages.ScanBefore(v, pb.ServiceMessageKey{Id: cmp.Or(last, math.MaxUint64)})
	page, cursor := entity.TakePage(rows, limit, func(k pb.ServiceMessageKey) uint64 { return k.Id })
	return &pb.ListServiceMessagesResponse{Messages: slices.DeleteFunc(page, (*pb.ServiceMessage).GetDryRun), Cursor: cursor, Categories: categories(v)}, nil
}

func cancel(tx *entity.Tx, req *pb.CancelServiceMessageRequest) (*pb.CancelServiceMessageResponse, error) {
	if err := requireSender(tx); err != nil {
		return nil, err
	}
	switch m := messages.Edit(tx, pb.ServiceMessageKey{Id: req.Id}); {
	case m.Id == 0:
		return nil, errNotFound
	case m.Category == pb.ServiceMessage_INCIDENT:
		return nil, errIncidentNotCancelable
	case m.State == pb.ServiceMessage_SENDING:
		finish(tx, m, pb.ServiceMessage_CANCELED)
		trust.Audit(tx, "service_message.cancel", nil)
	}
	return &pb.CancelServiceMessageResponse{}, nil
}

func requireSender(v entity.Viewer) error {
	if v.Caller().IsTenant() {
		return nil
	}
	return trust.RequireRole(v, pb.StaffMember_ADMIN)
}

// requireReader also accepts privacy staff, who prepare and follow incident notices.
func requireReader(v entity.Viewer) error {
	if trust.HasRole(v, pb.StaffMember_PRIVACY) {
		return nil
	}
	return requireSender(v)
}

// categories returns the categories that Send accepts.
func categories(v entity.Viewer) []pb.ServiceMessage_Category {
	all := []pb.ServiceMessage_Category{pb.ServiceMessage_SERVICE, pb.ServiceMessage_POLICY, pb.ServiceMessage_SECURITY, pb.ServiceMessage_SURVEY}
	if marketingEnabled.Of(v) {
		all = append(all, pb.ServiceMessage_MARKETING)
	}
	return all
}

func validateCategory(v entity.Viewer, category pb.ServiceMessage_Category) error {
	switch {
	case slices.Contains(categories(v), category):
		return nil
	case category == pb.ServiceMessage_MARKETING:
		return errMarketingDisabled
	}
	return entity.ErrFieldInvalid.With("category", "must be SERVICE, POLICY, SECURITY, SURVEY or MARKETING; an incident needs a case")
}

func validateAudience(v entity.Viewer, a *pb.ServiceAudience) error {
	set := 0
	for _, isSet := range []bool{len(a.GetUserIds()) > 0, a.GetEveryone(), a.GetExistedAt() != 0} {
		if isSet {
			set++
		}
	}
	switch {
	case set != 1:
		return entity.ErrFieldInvalid.With("audience", "must have exactly one of user_ids, everyone and existed_at")
	case a.ExistedAt < 0 || a.ExistedAt > v.Now().UnixMilli():
		return entity.ErrFieldInvalid.With("audience.existed_at", "must be a time in the past")
	case len(a.UserIds) > maxListed:
		return entity.ErrTooManyItems.With("audience.user_ids", maxListed)
	case slices.ContainsFunc(a.UserIds, func(id string) bool { return !entity.ValidUserID(id) }):
		return entity.ErrInvalidUserID.With("audience.user_ids")
	}
	return nil
}

func validateTitle(title string) error {
	if strings.ContainsFunc(title, user.IsLayoutControl) {
		return entity.ErrFieldInvalid.With("title", "must be a single line")
	}
	return requireText("title", title, maxTitleChars)
}

func requireText(field, text string, maxChars int) error {
	return cmp.Or(conversation.ValidateTextField(field, text, maxChars), trust.RequireText(field, text))
}

// appendSection appends a bold heading and an optional body to t.
func appendSection(t *pb.Text, heading, body string) {
	if t.Text != "" {
		t.Text += "\n\n"
	}
	t.Entities = append(t.Entities, &pb.TextEntity{
		Type: "bold", Offset: uint32(conversation.UTF16Units(t.Text)), Length: uint32(conversation.UTF16Units(heading)),
	})
	t.Text += heading
	if body != "" {
		t.Text += "\n" + strings.TrimSpace(body)
	}
}
