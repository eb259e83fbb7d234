package groups

import (
	"cmp"
	"crypto/subtle"
	"encoding/base64"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Invite links ignore blocks and do not identify their creator. A link that failed for only one user would
// reveal that its creator had blocked them.

const (
	// maxLinks limits a conversation's links, which are all scanned when rights change. Members without
	// APPROVE can have maxOwnLinks each, and the last linksKeptFree slots are reserved for moderators.
	maxLinks      = 200
	maxOwnLinks   = 5
	linksKeptFree = 50
	// maxLinkNameChars and maxLinkUses match Telegram's limits.
	maxLinkNameChars = 32
	maxLinkUses      = 99_999
	// secretBytes is the length of the secret in a token: 120 bits.
	secretBytes = 15
	// maxHeldPlaces limits the users who have signed up with a link and not joined yet. The oldest loses their place.
	maxHeldPlaces = 100
)

var links = entity.TableBy[pb.InviteLinkKey]()

func createLink(tx *entity.Tx, req *pb.CreateInviteLinkRequest) (*pb.CreateInviteLinkResponse, error) {
	me, err := requireRight(tx, pb.Right_INVITE)
	if err == nil && entity.IsBot(me.UserId) { // With a link, the bot's developer could join and bypass privacy mode.
		err = conversation.RequireRight(tx, me, pb.Right_APPROVE)
	}
	if err != nil {
		return nil, err
	}
	switch err := validateLine(req.Name, "name", maxLinkNameChars); {
	case err != nil:
		return nil, err
	case ended(tx, req.Until) || req.Until > tx.Now().Add(maxSanction).UnixMilli():
		return nil, errInvalidInviteLinkExpiry.With(int(maxSanction.Hours() / 24))
	case req.MaxUses > maxLinkUses:
		return nil, errInviteLinkLimitTooHigh.With(maxLinkUses)
	case req.MaxUses != 0 && req.NeedsApproval:
		return nil, entity.ErrFieldInvalid.With("max_uses", "cannot be combined with needs_approval")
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
	item, err := linkItem(tx, key, row, true)
	return &pb.CreateInviteLinkResponse{Link: item}, err
}

func requireRoomForLink(tx *entity.Tx, me *pb.Member) error {
	all := 0
	own := 0
	most := maxLinks
	for _, row := range links.Scan(tx, nil) {
		all++
		if row.By == me.Number && !ended(tx, row.Until) {
			own++
		}
	}
	if !conversation.Can(tx, me, pb.Right_APPROVE) {
		most -= linksKeptFree
		if own >= maxOwnLinks {
			return errTooManyOwnInviteLinks.With(maxOwnLinks)
		}
	}
	if all >= most {
		return errTooManyInviteLinks
	}
	return nil
}

func linkItem(v entity.Viewer, key pb.InviteLinkKey, row *pb.InviteLink, withToken bool) (*pb.InviteLinkItem, error) {
	item := &pb.InviteLinkItem{
		LinkId: key.Id, Name: row.Name, By: conversation.Name(v, row.By), At: row.At, Until: row.Until,
		MaxUses: row.MaxUses, Uses: row.Uses, NeedsApproval: needsApproval(v, row),
	}
	if withToken {
		item.Token = tokenOf(v, key, row)
	}
	admits, err := user.LinksAdmit(v, inviterOf(v, row))
	item.Admits = admits
	return item, err
}

// inviterOf returns the user who vouches for the holders of a link, or "" if a moderator must approve each of them.
func inviterOf(v entity.Viewer, link *pb.InviteLink) string {
	if needsApproval(v, link) || conversation.Of(v).ParentId != 0 { // Only the tribe's members can join its groups.
		return ""
	}
	return conversation.Name(v, link.By)
}

// needsApproval reports whether the users of a link must send a join request.
func needsApproval(v entity.Viewer, link *pb.InviteLink) bool {
	maker, _ := conversation.Member(v, conversation.Name(v, link.By))
	return link.NeedsApproval || !mayAdmit(v, maker)
}

// tokenOf derives a link's token. The hash includes the creation time, because link IDs can be reused
// after a backup is restored. The token is never stored, because it would appear in every backup and export.
func tokenOf(v entity.Viewer, key pb.InviteLinkKey, row *pb.InviteLink) string {
	id := strconv.FormatUint(uint64(key.Id), 10)
	secret := v.KeyedHash("link"+v.Policy().LinkSecret, v.Self().String(), id, strconv.FormatInt(row.At, 10))
	return id + "-" + base64.RawURLEncoding.EncodeToString(secret[:secretBytes])
}

// findLink returns the link for token and its ID, or nil if the token is invalid or the link is no longer
// usable.
func findLink(v entity.Viewer, token string) (uint32, *pb.InviteLink) {
	return findLinkFor(v, token, v.Caller().Number)
}

func findLinkFor(v entity.Viewer, token string, userNumber uint64) (uint32, *pb.InviteLink) {
	digits, _, _ := strings.Cut(token, "-")
	id, err := strconv.ParseUint(digits, 10, 32)
	if err != nil {
		return 0, nil
	}
	key := pb.InviteLinkKey{Id: uint32(id)}
	row, ok := links.Get(v, key)
	if !ok || subtle.ConstantTimeCompare([]byte(token), []byte(tokenOf(v, key, row))) != 1 || ended(v, row.Until) ||
		row.MaxUses != 0 && row.Uses >= row.MaxUses && !slices.Contains(row.HeldFor, holderHash(v, userNumber)) {
		return 0, nil
	}
	// Recheck the creator: the parent tribe can remove their right, and other features can remove members,
	// without calling reviewLinks.
	if maker, _ := conversation.Member(v, conversation.Name(v, row.By)); !conversation.Can(v, maker, pb.Right_INVITE) || maker.JoinedAt > row.At {
		return 0, nil
	}
	return key.Id, row
}

// useLink increments a link's use count. Rejoining with the same link does not count, so one user cannot
// exhaust it.
func useLink(tx *entity.Tx, id uint32, userID string) {
	key := pb.InviteLinkKey{Id: id}
	if m, _ := conversation.Member(tx, userID); m.Link != id && links.Has(tx, key) {
		row := links.Edit(tx, key)
		if i := slices.Index(row.HeldFor, holderHash(tx, tx.Person(userID).Number)); i >= 0 {
			row.HeldFor = slices.Delete(row.HeldFor, i, i+1)
		} else {
			row.Uses++
		}
		links.Put(tx, key, row)
		conversation.EditMember(tx, userID, func(m *pb.Member) { m.Link = id })
	}
}

// holdLink counts a sign-up as a use, so that a link with max_uses creates at most that many accounts.
func holdLink(tx *entity.Tx, req *pb.HoldInviteLinkRequest) (*pb.HoldInviteLinkResponse, error) {
	id, link := findLinkFor(tx, req.Link, req.User)
	if link == nil {
		return nil, errInviteLinkInvalid
	}
	if holder := holderHash(tx, req.User); !slices.Contains(link.HeldFor, holder) {
		key := pb.InviteLinkKey{Id: id}
		row := links.Edit(tx, key)
		row.Uses++
		row.HeldFor = append(row.HeldFor[max(len(row.HeldFor)+1-maxHeldPlaces, 0):], holder)
		links.Put(tx, key, row)
	}
	return &pb.HoldInviteLinkResponse{}, nil
}

// holderHash identifies a user in InviteLink.held_for, which erasure does not visit.
func holderHash(v entity.Viewer, userNumber uint64) uint64 {
	return binary.BigEndian.Uint64(v.KeyedHash("link holder", v.Self().String(), strconv.FormatUint(userNumber, 10)))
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
	resp := &pb.ListInviteLinksResponse{}
	rights := conversation.RightsOf(v, me)
	for key, row := range links.Scan(v, nil) {
		if uint64(key.Id) <= after || ended(v, row.Until) || row.By != me.Number && !rights.Has(pb.Right_APPROVE) {
			continue
		}
		if len(resp.Links) == limit {
			resp.Cursor = entity.Cursor(after)
			break
		}
		after = uint64(key.Id)
		item, err := linkItem(v, key, row, rights.Has(pb.Right_INVITE))
		if err != nil {
			return nil, err
		}
		resp.Links = append(resp.Links, item)
	}
	return resp, nil
}

// previewLink hides the name and photo of a delisted conversation, and of a group that only a tribe's members can join.
func previewLink(v *entity.View, req *pb.PreviewInviteLinkRequest) (*pb.InviteSummary, error) {
	_, link := findLink(v, req.Link)
	if link == nil || closed(v) {
		return nil, errInviteLinkInvalid
	}
	info := conversation.Of(v)
	summary := &pb.InviteSummary{Type: info.Type, Inviter: inviterOf(v, link)}
	if info.ParentId == 0 && len(info.DelistedBy) == 0 {
		summary.Name = info.Name
		summary.Photo = cmp.Or(info.Photo, conversation.CoverFor(v).GetMedia().GetRef())
	}
	return summary, nil
}

func revokeLink(tx *entity.Tx, req *pb.RevokeInviteLinkRequest) (*pb.RevokeInviteLinkResponse, error) {
	_, me, err := require(tx)
	if err != nil {
		return nil, err
	}
	key := pb.InviteLinkKey{Id: req.LinkId}
	row, ok := links.Get(tx, key)
	if !ok || row.By != me.Number && !conversation.Can(tx, me, pb.Right_APPROVE) {
		return nil, errInviteLinkNotFound
	}
	links.Delete(tx, key)
	conversation.Audit(tx, &pb.AdminLogEntry{What: pb.AdminLogEntry_LINK_REVOKED, UserId: conversation.Name(tx, row.By), Name: row.Name})
	return &pb.RevokeInviteLinkResponse{}, nil
}

// reviewLinks deletes links whose creators have lost the INVITE right, so that restoring the right does
// not revive them.
func reviewLinks(tx *entity.Tx) {
	for key, row := range links.Scan(tx, nil) {
		if maker, _ := conversation.Member(tx, conversation.Name(tx, row.By)); !conversation.LocalRights(tx, maker).Has(pb.Right_INVITE) {
			links.Delete(tx, key)
		}
	}
}

// onGroupChanged rechecks links and invitations after a possible permission change. It is a hook so that
// it also covers Tribes.Change.
func onGroupChanged(tx *entity.Tx, _ *pb.GroupChanged) error {
	reviewInviters(tx)
	return nil
}
