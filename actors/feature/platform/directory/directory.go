// Package directory lists and counts a tenant's users, groups and rooms, and enforces their quotas.
//
// Each of these entities tells one bucket when it is created and deleted. A bucket stores only numbers and
// creation times, so names are never copied. directory.go maintains the buckets, lists.go reads them,
// members.go searches the users by name, names.go maintains the index of names, and quotas.go reserves places.
package directory

import (
	"strconv"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Feature registers the TenantDirectory, MemberDirectory and NameIndex services, the List methods and their hooks.
var Feature = entity.Feature{Name: "directory", Parts: []entity.Part{
	entity.After(onUserCreated),
	entity.After(onAccountErased),
	entity.After(onGroupDissolved),
	entity.After(onAccessChanged),
	entity.AfterCommands(hookFor),
	entity.Backfill(pb.Kind_USER, backfillUser),
	entity.Backfill(pb.Kind_CONVERSATION, backfillConversation),
	entity.Command(update),

	entity.Query(listUsers),
	entity.Query(listGroups),
	entity.Query(listRooms),
	entity.Query(counts),
	entity.Query(read),
	entity.Query(describeUser),
	entity.Query(describeConversation),
	entity.Query(scanConversations),

	entity.Query(searchMembers),
	entity.Query(matchMember),

	entity.After(onProfileChanged),
	entity.Backfill(pb.Kind_USER, backfillName),
	entity.Command(updateNameIndex),
	entity.Command(buildNameIndex),
	entity.Command(reindexName),
	entity.Query(findInNameIndex),
	entity.Verify(pb.Kind_NAME, verifyNameIndex),

	entity.Command(reserve),
	entity.Command(settle),
}}

// buckets is the number of entities that store a tenant's directory. Every page and reservation reads all of
// them, whereas an item is written only twice. It is part of the stored format.
const buckets = 16

const (
	users  = pb.DirectoryItem_USERS
	groups = pb.DirectoryItem_GROUPS
	rooms  = pb.DirectoryItem_ROOMS
)

var (
	items  = entity.TableBy[pb.DirectoryItemKey]()
	totals = entity.TableBy[pb.DirectoryTotalsKey]()
)

func onUserCreated(tx *entity.Tx, _ *pb.UserCreated) error {
	if createdAt(tx) == 0 {
		return nil
	}
	indexName(tx)
	return add(tx, users)
}

func onAccountErased(tx *entity.Tx, _ *pb.AccountErased) error {
	if createdAt(tx) != 0 {
		remove(tx, users)
	}
	if user.Profiles.Has(tx) {
		unindexName(tx)
	}
	return nil
}

func onGroupDissolved(tx *entity.Tx, _ *pb.GroupDissolved) error {
	if list, _ := listOf(tx); list == groups {
		remove(tx, groups)
	}
	return nil
}

func onAccessChanged(tx *entity.Tx, _ *pb.AccessChanged) error {
	if list, exists := listOf(tx); list == rooms && !exists {
		remove(tx, rooms)
	}
	return nil
}

// hookFor selects the methods that create conversations by their declaration, so that a new one cannot bypass
// the quota. The hooks run after the handler, so an invalid request reserves nothing.
func hookFor(m *entity.Method) (entity.CommandHook, error) {
	switch m.New().(type) {
	case *pb.ForgetPersonRequest:
		return afterForgetPerson, nil
	case *pb.SignUpByNameRequest:
		return afterSignUp, nil
	}
	if m.On == pb.Kind_CONVERSATION && m.Creates() {
		return afterCreate, nil
	}
	return nil, nil
}

// afterCreate skips a call that has only found an existing conversation, which must succeed even if the quota is full.
func afterCreate(tx *entity.Tx, _ proto.Message) error {
	if list, exists := listOf(tx); exists && tx.HasWrites() {
		return add(tx, list)
	}
	return nil
}

// afterForgetPerson removes a group whose last member was erased. Such a group is not dissolved.
func afterForgetPerson(tx *entity.Tx, _ proto.Message) error {
	if list, exists := listOf(tx); list == groups && !exists && conversation.Of(tx).DissolvedAt == 0 {
		remove(tx, groups)
	}
	return nil
}

// afterSignUp reserves the new user's place on the username's entity. Otherwise, a full quota would leave the
// username taken by an account that was never created.
func afterSignUp(tx *entity.Tx, _ proto.Message) error {
	_, err := admit(tx, users, tx.Caller().Number)
	return err
}

func backfillUser(tx *entity.Tx) {
	if createdAt(tx) != 0 {
		tellBucket(tx, &pb.UpdateBucketRequest{List: users})
	}
}

func backfillConversation(tx *entity.Tx) {
	if list, exists := listOf(tx); exists {
		tellBucket(tx, &pb.UpdateBucketRequest{List: list})
	}
}

// listOf returns the list for this type of conversation, if any, and whether the conversation belongs in it.
func listOf(v entity.Viewer) (list pb.DirectoryItem_List, exists bool) {
	switch info := conversation.Of(v); {
	case info.GetType() == pb.Conversation_ROOM:
		return rooms, conversation.Rooms.Has(v)
	case conversation.IsManaged(info):
		return groups, info.DissolvedAt == 0 && !conversation.IsDeserted(info)
	}
	return pb.DirectoryItem_LIST_UNSPECIFIED, false
}

// createdAt returns when this user or conversation was created. It is 0 for users who are not listed: bots,
// the app's own sender, and IDs that were only referred to.
func createdAt(v entity.Viewer) int64 {
	if v.Self().Kind == pb.Kind_USER {
		account, _ := user.Accounts.Get(v)
		if account.GetUserId() == entity.AdminID {
			return 0
		}
		return account.GetCreatedAt()
	}
	return conversation.Of(v).GetCreatedAt()
}

func add(tx *entity.Tx, list pb.DirectoryItem_List) error {
	reserved, err := admit(tx, list, tx.Self().ID)
	if err == nil {
		tellBucket(tx, &pb.UpdateBucketRequest{List: list, Reserved: reserved})
	}
	return err
}

func remove(tx *entity.Tx, list pb.DirectoryItem_List) {
	tellBucket(tx, &pb.UpdateBucketRequest{List: list, Remove: true})
}

func tellBucket(tx *entity.Tx, req *pb.UpdateBucketRequest) {
	self := tx.Self()
	req.Item = &pb.DirectoryPosition{CreatedAt: createdAt(tx), Number: self.ID}
	tx.Tell(entity.Name(self.Tenant, bucketName(self.ID%buckets)), req)
}

// bucketName contains a space, so it cannot collide with a username.
func bucketName(n uint64) string { return "tenant directory " + strconv.FormatUint(n, 10) }

func update(tx *entity.Tx, req *pb.UpdateBucketRequest) (*pb.UpdateBucketResponse, error) {
	key := itemKey(req.List, req.Item)
	totalsKey := pb.DirectoryTotalsKey{List: uint32(req.List)}
	sum := totals.Edit(tx, totalsKey)
	switch listed := items.Has(tx, key); {
	case req.Remove && listed:
		items.Delete(tx, key)
		sum.Count--
	case !req.Remove && !listed:
		items.Put(tx, key, &pb.DirectoryItem{})
		sum.Count++
		if req.List == users && sum.Count == 1 { // Build the index while the tenant is small.
			tellNameIndex(tx, &pb.UpdateNameIndexRequest{})
		}
	default:
		return &pb.UpdateBucketResponse{}, nil
	}
	if req.Reserved {
		sum.Settled++
		tx.Tell(entity.TenantRef(tx.Self().Tenant), &pb.SettleQuotaRequest{List: req.List, Number: key.Number})
	}
	if sum.Count == 0 && sum.Settled == 0 {
		totals.Delete(tx, totalsKey)
	} else {
		totals.Put(tx, totalsKey, sum)
	}
	return &pb.UpdateBucketResponse{}, nil
}

func itemKey(list pb.DirectoryItem_List, at *pb.DirectoryPosition) pb.DirectoryItemKey {
	return pb.DirectoryItemKey{List: uint32(list), Created: uint64(at.GetCreatedAt()), Number: at.GetNumber()}
}
