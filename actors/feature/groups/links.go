package groups

import (
	"crypto/subtle"
	"encoding/base64"
	"strconv"
	"strings"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
)

// A link ignores blocks and names nobody: it belongs to the conversation, and a link that failed for one person would
// tell them who has blocked them.

const (
	// maxLinks bounds the links of a conversation: all are read when rights change. Those without APPROVE
	// can have maxOwnLinks each, and must leave linksKeptFree to the moderators.
	maxLinks      = 200
	maxOwnLinks   = 5
	linksKeptFree = 50
	// maxLinkNameChars and maxLinkUses are as in Telegram.
	maxLinkNameChars = 32
	maxLinkUses      = 99_999
	// secretBytes is the length of the secret in a token: 120 bits.
	secretBytes = 15
)

var links = entity.TableBy[pb.InviteLinkKey]()

func createLink(tx *entity.Tx, req *pb.CreateInviteLinkRequest) (*pb.CreateInviteLinkResponse, error) {
	me, err := requireRight(tx, pb.Right_INVITE)
	if err != nil {
		return nil, err
	}
	switch err := validateLine(req.Name, "the name of a link", maxLinkNameChars); {
	case err != nil:
		return nil, err
	case ended(tx, req.Until) || req.Until > tx.Now().Add(maxSanction).UnixMilli():
		return nil, entity.Errorf(entity.Invalid, "a link expires within the next %s, or never", conversation.FormatDuration(maxSanction))
	case req.MaxUses > maxLinkUses:
		return nil, entity.Errorf(entity.TooLarge, "a link can be limited to at most %d people", maxLinkUses)
	case req.MaxUses != 0 && req.NeedsApproval:
		return nil, entity.Errorf(entity.Invalid, "a link that needs approval has no max_uses: moderators decide how many come")
	}
	if err := requireRoomForLink(tx, me); err != nil {
		return nil, err
	}
	info := conversation.Info.Edit(tx)
	info.LastLink++
	conversation.Info.Put(tx, info)
	key := pb.InviteLinkKey{Id: info.LastLink}
	row := &pb.InviteLink{Name: req.Name, By: me.Number, At: tx.Now().UnixMilli(), Until: req.Until, MaxUses: req.MaxUses, NeedsApproval: req.NeedsApproval}
	links.Put(tx, key, row)
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_LINK_CREATED, UserId: me.UserId, Name: row.Name, Until: row.Until})
	return &pb.CreateInviteLinkResponse{Link: linkItem(tx, key, row, true)}, nil
}

func requireRoomForLink(tx *entity.Tx, me *pb.Member) error {
	all, own, most := 0, 0, maxLinks
	for _, row := range links.Scan(tx, nil) {
		if all++; row.By == me.Number && !ended(tx, row.Until) {
			own++
		}
	}
	if !conversation.Can(tx, me, pb.Right_APPROVE) {
		if most -= linksKeptFree; own >= maxOwnLinks {
			return entity.Errorf(entity.TooLarge, "you can have at most %d links here; revoke one", maxOwnLinks)
		}
	}
	if all >= most {
		return entity.Errorf(entity.TooLarge, "this %s has too many links; some must be revoked first", conversation.Noun(conversation.Of(tx)))
	}
	return nil
}

func linkItem(v entity.Viewer, key pb.InviteLinkKey, row *pb.InviteLink, withToken bool) *pb.InviteLinkItem {
	item := &pb.InviteLinkItem{
		LinkId: key.Id, Name: row.Name, By: conversation.Name(v, row.By), At: row.At, Until: row.Until,
		MaxUses: row.MaxUses, Uses: row.Uses, NeedsApproval: row.NeedsApproval,
	}
	if withToken {
		item.Token = tokenOf(v, key, row)
	}
	return item
}

// tokenOf includes the time, because a restored store gives out the same ids again.
func tokenOf(v entity.Viewer, key pb.InviteLinkKey, row *pb.InviteLink) string {
	id := strconv.FormatUint(uint64(key.Id), 10)
	secret := v.KeyedHash("link", v.Self().String(), id, strconv.FormatInt(row.At, 10))
	return id + "-" + base64.RawURLEncoding.EncodeToString(secret[:secretBytes])
}

// findLink returns the link with a token, or nil if there is none that lets anybody in.
func findLink(v entity.Viewer, token string) (uint32, *pb.InviteLink) {
	digits, _, _ := strings.Cut(token, "-")
	id, err := strconv.ParseUint(digits, 10, 32)
	if err != nil {
		return 0, nil
	}
	key := pb.InviteLinkKey{Id: uint32(id)}
	row, ok := links.Get(v, key)
	if !ok || subtle.ConstantTimeCompare([]byte(token), []byte(tokenOf(v, key, row))) != 1 || ended(v, row.Until) || row.MaxUses != 0 && row.Uses >= row.MaxUses {
		return 0, nil
	}
	// A tribe above can take the right without a Step here, and other features can let people go.
	if maker, _ := conversation.Member(v, conversation.Name(v, row.By)); !conversation.Can(v, maker, pb.Right_INVITE) || maker.JoinedAt > row.At {
		return 0, nil
	}
	return key.Id, row
}

// useLink counts somebody who has joined with a link. Whoever leaves and comes back cannot use it up.
func useLink(tx *entity.Tx, id uint32, user string) {
	key := pb.InviteLinkKey{Id: id}
	if m, _ := conversation.Member(tx, user); m.Link != id && links.Has(tx, key) {
		row := links.Edit(tx, key)
		row.Uses++
		links.Put(tx, key, row)
		conversation.EditMember(tx, user, func(m *pb.Member) { m.Link = id })
	}
}

func listLinks(v *entity.View, req *pb.ListInviteLinksRequest) (*pb.ListInviteLinksResponse, error) {
	_, me, err := require(v)
	if err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	resp, rights := &pb.ListInviteLinksResponse{}, conversation.RightsOf(v, me)
	for key, row := range links.Scan(v, nil) {
		if uint64(key.Id) <= after || ended(v, row.Until) || row.By != me.Number && !rights.Has(pb.Right_APPROVE) {
			continue
		}
		if len(resp.Links) == limit {
			resp.Cursor = entity.Cursor(after)
			break
		}
		after, resp.Links = uint64(key.Id), append(resp.Links, linkItem(v, key, row, rights.Has(pb.Right_INVITE)))
	}
	return resp, nil
}

func revokeLink(tx *entity.Tx, req *pb.RevokeInviteLinkRequest) (*pb.RevokeInviteLinkResponse, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	key := pb.InviteLinkKey{Id: req.LinkId}
	row, ok := links.Get(tx, key)
	if !ok || row.By != me.Number && !conversation.Can(tx, me, pb.Right_APPROVE) {
		return nil, entity.Errorf(entity.NotFound, "there is no link %d that you can revoke", req.LinkId)
	}
	links.Delete(tx, key)
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_LINK_REVOKED, UserId: conversation.Name(tx, row.By), Name: row.Name})
	return &pb.RevokeInviteLinkResponse{}, nil
}

// reviewLinks deletes the links whose makers may not invite any more, so that they do not work again when the right comes back.
func reviewLinks(tx *entity.Tx) {
	for key, row := range links.Scan(tx, nil) {
		if maker, _ := conversation.Member(tx, conversation.Name(tx, row.By)); !conversation.LocalRights(tx, maker).Has(pb.Right_INVITE) {
			links.Delete(tx, key)
		}
	}
}

// onGroupChanged runs when the permissions may have changed, also by Tribes.Change.
func onGroupChanged(tx *entity.Tx, _ *pb.GroupChanged) error {
	reviewInviters(tx)
	return nil
}
