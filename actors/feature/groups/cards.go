package groups

import (
	"slices"
	"strings"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// The limits of attributes are those of Easemob.
const (
	maxAttributeKeyBytes   = 16
	maxAttributeValueBytes = 512
	maxAttributesBytes     = 4 << 10 // Keys and values of one member.
	maxCardsPerCall        = 10
	// maxAttributes bounds their number, because each takes 20 more bytes as JSON.
	maxAttributes = 64
)

func getMembers(v *entity.View, req *pb.GetGroupMembersRequest) (*pb.GetGroupMembersResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	if len(req.UserIds) > maxCardsPerCall {
		return nil, entity.Errorf(entity.TooLarge, "at most %d members can be read at a time", maxCardsPerCall)
	}
	resp, moderator, reader := &pb.GetGroupMembersResponse{}, seesSanctions(v, me), conversation.NewReader(v, v.Caller())
	for i, id := range req.UserIds {
		m, here := conversation.Member(v, id)
		if !here || slices.Contains(req.UserIds[:i], id) || m.Number != me.Number && !conversation.SeesMembers(v, me) && !conversation.SeesMembers(v, m) {
			continue
		}
		card := cardOf(v, m, moderator || m.Number == me.Number)
		card.Outranked = conversation.Outranks(v, me, m)
		if row, ok := conversation.Attributes.Get(v, pb.MemberAttributesKey{Member: m.Number}); ok && (moderator || reader.CanSeeUser(id)) {
			card.Attributes = row.CloneVT().Attributes
		}
		resp.Members = append(resp.Members, card)
	}
	return resp, nil
}

func seesSanctions(v entity.Viewer, me *pb.Member) bool {
	return conversation.LocalRights(v, me)&conversation.ModeratorRights != 0
}

// cardOf describes a member. Only the whole card says what was taken from them, and how they came.
func cardOf(v entity.Viewer, m *pb.Member, whole bool) *pb.GroupMember {
	info := conversation.Of(v)
	card := &pb.GroupMember{UserId: m.UserId, Role: m.Role, JoinedAt: m.JoinedAt, Title: m.Title, Roles: existing(info, m.Roles)}
	if whole {
		card.LapsedRoles, card.Restriction, card.How = existing(info, m.LapsedRoles), conversation.RestrictionOf(v, m), m.How
	} else {
		card.Roles = slices.DeleteFunc(card.Roles, func(id uint32) bool { return len(info.Roles[indexOfRole(info, id)].Allows) == 0 })
	}
	return card
}

func setTitle(tx *entity.Tx, req *pb.SetMemberTitleRequest) (*pb.SetMemberTitleResponse, error) {
	title := strings.TrimSpace(req.Title)
	me, them, err := requireCard(tx, req.UserId, "give a title to")
	if err != nil {
		return nil, err
	}
	if title != "" {
		if err := conversation.RequireRight(tx, me, pb.Right_MANAGE_ROLES); err != nil {
			return nil, err
		}
	}
	switch err := validateLine(title, "a title", maxTitleChars); {
	case err != nil:
		return nil, err
	case title == them.Title:
		return &pb.SetMemberTitleResponse{}, nil
	case title != "" && them.Number != me.Number && !mayPromote(tx, them):
		return nil, entity.Errorf(entity.Denied, "this person cannot be given a title")
	}
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_TITLE_SET, UserId: them.UserId, Name: title})
	conversation.EditMember(tx, them.UserId, func(m *pb.Member) { m.Title = title })
	conversation.NotifyRightsChanged(tx, them)
	return &pb.SetMemberTitleResponse{}, nil
}

// requireCard returns the caller and a member, if that is the caller, or somebody whose card they may change.
func requireCard(tx *entity.Tx, user, act string) (me, them *pb.Member, err error) {
	if _, me, err = require(tx); err != nil || user != "" && user == me.UserId {
		return me, me, err
	}
	if err := conversation.RequireRight(tx, me, pb.Right_MANAGE_ROLES); err != nil {
		return nil, nil, err
	}
	if them, err = find(tx, user); err == nil && me.Role != pb.Role_OWNER && !conversation.Outranks(tx, me, them) {
		err = errOutranked(me, them, act)
	}
	return me, them, err
}

func setAttributes(tx *entity.Tx, req *pb.SetMemberAttributesRequest) (*pb.SetMemberAttributesResponse, error) {
	me, them, err := requireCard(tx, req.UserId, "change the attributes of")
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(req.Attributes, func(a *pb.MemberAttribute) bool { return a.GetValue() != "" }) { // Others read them.
		if err := conversation.RequireNotDenied(tx, me, pb.Right_SEND); err != nil {
			return nil, err
		}
		if them.Number != me.Number && !mayPromote(tx, them) {
			return nil, entity.Errorf(entity.Denied, "this person cannot be given attributes")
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
	tooMany := entity.Errorf(entity.TooLarge, "a member has at most %d attributes, of %d bytes in all", maxAttributes, maxAttributesBytes)
	if len(changes) > 2*maxAttributes {
		return tooMany
	}
	for _, a := range changes {
		switch {
		case a.GetKey() == "" || len(a.Key) > maxAttributeKeyBytes:
			return entity.Errorf(entity.Invalid, "the key of an attribute has from 1 to %d bytes", maxAttributeKeyBytes)
		case len(a.Value) > maxAttributeValueBytes:
			return entity.Errorf(entity.TooLarge, "the value of an attribute has at most %d bytes", maxAttributeValueBytes)
		case strings.ContainsFunc(a.Key+a.Value, func(r rune) bool { return r < ' ' && r != '\n' }):
			return entity.Errorf(entity.Invalid, "an attribute must not contain control characters except newlines")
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
		return tooMany
	}
	return nil
}
