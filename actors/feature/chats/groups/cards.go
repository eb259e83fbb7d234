package groups

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Limits on member attributes, which match Easemob's.
const (
	maxAttributeKeyBytes   = 16
	maxAttributeValueBytes = 512
	maxAttributesBytes     = 4 << 10 // Total size of one member's keys and values.
	maxCardsPerCall        = 10
	// maxAttributes limits the attributes per member, because each adds 20 bytes of JSON overhead.
	maxAttributes = 64
)

func getMembers(v *entity.View, req *pb.GetGroupMembersRequest) (*pb.GetGroupMembersResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	if len(req.UserIds) > maxCardsPerCall {
		return nil, entity.ErrTooManyItems.With("user_ids", maxCardsPerCall)
	}
	resp := &pb.GetGroupMembersResponse{}
	moderator := seesSanctions(v, me)
	reader := conversation.NewReader(v, v.Caller())
	if !moderator {
		entity.Prefetch(v, slices.Values(req.UserIds), maxCardsPerCall, func(id string) {
			if m, here := conversation.Member(v, id); here && conversation.Attributes.Has(v, pb.MemberAttributesKey{Member: m.Number}) {
				reader.PrefetchUser(id)
			}
		})
	}
	for i, id := range req.UserIds {
		m, here := conversation.Member(v, id)
		if !here || slices.Contains(req.UserIds[:i], id) || m.Number != me.Number && !conversation.SeesMembers(v, me) && !conversation.SeesMembers(v, m) {
			continue
		}
		card := cardOf(v, m, moderator || m.Number == me.Number)
		card.Outranked = conversation.Outranks(v, me, m)
		if row, ok := conversation.Attributes.Get(v, pb.MemberAttributesKey{Member: m.Number}); ok && (moderator || reader.CanSeeUser(id)) {
			card.Attributes = proto.CloneOf(row).Attributes
		}
		resp.Members = append(resp.Members, card)
	}
	return resp, nil
}

func seesSanctions(v entity.Viewer, me *pb.Member) bool {
	return conversation.LocalRights(v, me)&conversation.ModeratorRights != 0
}

// cardOf converts a member to its API form. Restrictions, deny-only and lapsed roles, and the join method
// are included only if whole is true.
func cardOf(v entity.Viewer, m *pb.Member, whole bool) *pb.GroupMember {
	info := conversation.Of(v)
	card := &pb.GroupMember{UserId: m.UserId, Role: m.Role, JoinedAt: m.JoinedAt, Title: m.Title, Roles: existing(info, m.Roles)}
	card.ReadsMessages = conversation.BotReadsMessages(v, m)
	if whole {
		card.LapsedRoles = existing(info, m.LapsedRoles)
		card.Restriction = conversation.RestrictionOf(v, m)
		card.How = m.How
	} else {
		card.Roles = slices.DeleteFunc(card.Roles, func(id uint32) bool { return len(info.Roles[indexOfRole(info, id)].Allows) == 0 })
	}
	return card
}

func setTitle(tx *entity.Tx, req *pb.SetMemberTitleRequest) (*pb.SetMemberTitleResponse, error) {
	title := strings.TrimSpace(req.Title)
	me, them, err := requireCard(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	if title != "" {
		if err := conversation.RequireRight(tx, me, pb.Right_MANAGE_ROLES); err != nil {
			return nil, err
		}
	}
	switch err := validateLine(title, "title", maxTitleChars); {
	case err != nil:
		return nil, err
	case title == them.Title:
		return &pb.SetMemberTitleResponse{}, nil
	case title != "" && them.Number != me.Number && !mayPromote(tx, them):
		return nil, errTitleNotAssignable
	}
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_TITLE_SET, UserId: them.UserId, Name: title})
	conversation.EditMember(tx, them.UserId, func(m *pb.Member) { m.Title = title })
	conversation.NotifyRightsChanged(tx, them)
	return &pb.SetMemberTitleResponse{}, nil
}

// requireCard returns the memberships of the caller and user, or an error if the caller may not edit that
// user's title and attributes.
func requireCard(tx *entity.Tx, user string) (me, them *pb.Member, err error) {
	if _, me, err = require(tx); err != nil || user != "" && user == me.UserId {
		return me, me, err
	}
	if err := conversation.RequireRight(tx, me, pb.Right_MANAGE_ROLES); err != nil {
		return nil, nil, err
	}
	if them, err = find(tx, user); err == nil && me.Role != pb.Role_OWNER && !conversation.Outranks(tx, me, them) {
		err = errOutranked(me, them)
	}
	return me, them, err
}

func setAttributes(tx *entity.Tx, req *pb.SetMemberAttributesRequest) (*pb.SetMemberAttributesResponse, error) {
	me, them, err := requireCard(tx, req.UserId)
	if err != nil {
		return nil, err
	}
	// Attributes are visible to other members, like messages.
	if slices.ContainsFunc(req.Attributes, func(a *pb.MemberAttribute) bool { return a.GetValue() != "" }) {
		if err := conversation.RequireNotDenied(tx, me, pb.Right_SEND); err != nil {
			return nil, err
		}
		if them.Number != me.Number && !mayPromote(tx, them) {
			return nil, errAttributesNotAssignable
		}
	}
	key := pb.MemberAttributesKey{Member: them.Number}
	row := conversation.Attributes.Edit(tx, key)
	if err := merge(row, req.Attributes); err != nil {
		return nil, err
	}
	if len(row.Attributes) == 0 {
		conversation.Attributes.Delete(tx, key)
	} else {
		conversation.Attributes.Put(tx, key, row)
	}
	return &pb.SetMemberAttributesResponse{}, nil
}

func merge(row *pb.MemberAttributes, changes []*pb.MemberAttribute) error {
	if len(changes) > 2*maxAttributes {
		return errTooManyMemberAttributes.With(maxAttributes, maxAttributesBytes)
	}
	for _, a := range changes {
		switch {
		case a.GetKey() == "" || len(a.Key) > maxAttributeKeyBytes:
			return entity.ErrFieldInvalid.With("attributes.key", fmt.Sprintf("must be 1 to %d bytes long", maxAttributeKeyBytes))
		case len(a.Value) > maxAttributeValueBytes:
			return entity.ErrFieldTooLarge.With("attributes.value", maxAttributeValueBytes)
		case strings.ContainsFunc(a.Key+a.Value, func(r rune) bool { return r < ' ' && r != '\n' }):
			return entity.ErrFieldInvalid.With("attributes", "must not contain control characters other than newlines")
		}
		row.Attributes = slices.DeleteFunc(row.Attributes, func(old *pb.MemberAttribute) bool { return old.Key == a.Key })
		if a.Value != "" {
			row.Attributes = append(row.Attributes, &pb.MemberAttribute{Key: a.Key, Value: a.Value})
		}
	}
	slices.SortFunc(row.Attributes, func(a, b *pb.MemberAttribute) int { return strings.Compare(a.Key, b.Key) })
	bytes := 0
	for _, a := range row.Attributes {
		bytes += len(a.Key) + len(a.Value)
	}
	if bytes > maxAttributesBytes || len(row.Attributes) > maxAttributes {
		return errTooManyMemberAttributes.With(maxAttributes, maxAttributesBytes)
	}
	return nil
}
