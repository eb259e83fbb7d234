package directory

import (
	"cmp"
	"math"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// maxScanned limits a page of ScanConversations to half of the lowest step_reads.
const maxScanned = 1000

// A page is a part of a list, merged from all buckets.
type page struct {
	items  []*pb.DirectoryPosition
	cursor string
	total  uint32
}

func listUsers(v *entity.View, req *pb.ListUsersRequest) (*pb.ListUsersResponse, error) {
	p, err := readPage(v, users, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	found := entity.Each(v, p.items, func(at *pb.DirectoryPosition) *pb.ListedUser {
		return entity.AskOptional[*pb.ListedUser](v, &pb.DescribeUserRequest{User: at.Number})
	})
	found = slices.DeleteFunc(found, func(u *pb.ListedUser) bool { return u.GetUserId() == "" })
	return &pb.ListUsersResponse{Users: found, Cursor: p.cursor, Total: p.total}, nil
}

func listGroups(v *entity.View, req *pb.ListGroupsRequest) (*pb.ListGroupsResponse, error) {
	p, err := readPage(v, groups, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	return &pb.ListGroupsResponse{Groups: p.conversations(v), Cursor: p.cursor, Total: p.total}, nil
}

func listRooms(v *entity.View, req *pb.ListRoomsRequest) (*pb.ListRoomsResponse, error) {
	p, err := readPage(v, rooms, req.Cursor, req.Limit)
	if err != nil {
		return nil, err
	}
	return &pb.ListRoomsResponse{Rooms: p.conversations(v), Cursor: p.cursor, Total: p.total}, nil
}

func (p page) conversations(v *entity.View) []*pb.ListedConversation {
	found := entity.Each(v, p.items, func(at *pb.DirectoryPosition) *pb.ListedConversation {
		return entity.AskOptional[*pb.ListedConversation](v, &pb.DescribeConversationRequest{ConversationId: at.Number})
	})
	return slices.DeleteFunc(found, func(c *pb.ListedConversation) bool { return c.GetConversationId() == 0 })
}

func readPage(v *entity.View, list pb.DirectoryItem_List, cursor string, limit uint32) (p page, err error) {
	most := uint32(min(entity.PageItems.Of(v), entity.QueryAsks.Of(v)-buckets))
	limit = min(cmp.Or(limit, most), most)
	var after *pb.DirectoryPosition
	if cursor != "" {
		parts, ok := entity.SplitCursor(cursor, 2)
		if !ok {
			return p, entity.ErrInvalidCursor
		}
		after = &pb.DirectoryPosition{CreatedAt: int64(parts[0]), Number: parts[1]}
	}
	all, err := readBuckets(v, after, limit+1, list)
	if err != nil {
		return p, err
	}
	p.items = all[0].Items
	p.total = all[0].Totals.Count
	slices.SortStableFunc(p.items, comparePositions)
	if isNewestFirst(list) {
		slices.Reverse(p.items)
	}
	if len(p.items) > int(limit) {
		last := p.items[limit-1]
		p.items = p.items[:limit]
		p.cursor = entity.JoinCursor(uint64(last.CreatedAt), last.Number)
	}
	return p, nil
}

func comparePositions(a, b *pb.DirectoryPosition) int {
	return cmp.Or(cmp.Compare(a.CreatedAt, b.CreatedAt), cmp.Compare(a.Number, b.Number))
}

// isNewestFirst follows the order of Easemob's lists.
func isNewestFirst(list pb.DirectoryItem_List) bool { return list != users }

func counts(v *entity.View, _ *pb.DirectoryCountsRequest) (*pb.DirectoryCountsResponse, error) {
	all, err := readBuckets(v, nil, 0, users, groups, rooms)
	if err != nil {
		return nil, err
	}
	return &pb.DirectoryCountsResponse{Users: all[0].Totals.Count, Groups: all[1].Totals.Count, Rooms: all[2].Totals.Count}, nil
}

// readBuckets asks all buckets in one round trip. For each list, it returns the summed totals, and up to limit
// items from each bucket.
func readBuckets(v entity.Viewer, after *pb.DirectoryPosition, limit uint32, lists ...pb.DirectoryItem_List) (all []*pb.ReadBucketResponse, _ error) {
	var reqs []*pb.ReadBucketRequest
	for _, list := range lists {
		all = append(all, &pb.ReadBucketResponse{Totals: &pb.DirectoryTotals{}})
		for n := range uint64(buckets) {
			reqs = append(reqs, &pb.ReadBucketRequest{Bucket: bucketName(n), List: list, After: after, Limit: limit})
		}
	}
	for i, answer := range entity.AskAll[*pb.ReadBucketResponse](v, reqs) {
		if answer.Err != nil {
			return nil, answer.Err
		}
		merged := all[i/buckets]
		merged.Items = append(merged.Items, answer.Reply.Items...)
		merged.Totals.Count += answer.Reply.Totals.GetCount()
		merged.Totals.Settled += answer.Reply.Totals.GetSettled()
	}
	return all, nil
}

func read(v *entity.View, req *pb.ReadBucketRequest) (*pb.ReadBucketResponse, error) {
	resp := &pb.ReadBucketResponse{Totals: totals.Edit(v, pb.DirectoryTotalsKey{List: uint32(req.List)})}
	if req.Limit == 0 {
		return resp, nil
	}
	rows := items.ScanAfter(v, nil, itemKey(req.List, req.After))
	if isNewestFirst(req.List) {
		rows = items.ScanBefore(v, itemKey(req.List, cmp.Or(req.After, &pb.DirectoryPosition{CreatedAt: math.MaxInt64})))
	}
	for key := range rows {
		if key.List != uint32(req.List) || len(resp.Items) == int(req.Limit) {
			break
		}
		resp.Items = append(resp.Items, &pb.DirectoryPosition{CreatedAt: int64(key.Created), Number: key.Number})
	}
	return resp, nil
}

func describeUser(v *entity.View, _ *pb.DescribeUserRequest) (*pb.ListedUser, error) {
	account, _ := user.Accounts.Get(v)
	if account.GetCreatedAt() == 0 {
		return &pb.ListedUser{}, nil
	}
	profile, _ := user.Profiles.Get(v)
	return &pb.ListedUser{UserId: account.UserId, CreatedAt: account.CreatedAt, Suspended: account.SuspendedFor != "", FirstName: profile.GetFirstName()}, nil
}

func describeConversation(v *entity.View, _ *pb.DescribeConversationRequest) (*pb.ListedConversation, error) {
	if _, exists := listOf(v); !exists {
		return &pb.ListedConversation{}, nil
	}
	info := conversation.Of(v)
	item := &pb.ListedConversation{ConversationId: v.Self().ID, Type: info.Type, Name: info.Name, Members: info.Members, CreatedAt: info.CreatedAt}
	details := conversation.Details(v)
	item.ExternalId = details.GetExternalId()
	item.CustomType = details.GetCustomType()
	if room, ok := conversation.Rooms.Get(v); ok {
		_, occupants := v.Occupants(0, 0)
		item.OwnerId = room.OwnerId
		item.Members = uint32(occupants)
		return item, nil
	}
	for key := range conversation.Admins.Scan(v, nil) {
		if m, _ := conversation.Members.Get(v, pb.MemberKey(key)); m.GetRole() == pb.Role_OWNER {
			item.OwnerId = m.UserId
			break
		}
	}
	return item, nil
}

// scanConversations reads the store's keys, because direct conversations have no rows in the directory.
func scanConversations(v *entity.View, req *pb.ScanConversationsRequest) (*pb.ScanConversationsResponse, error) {
	ids, next := v.ScanSiblings(int(min(cmp.Or(req.Limit, maxScanned), maxScanned)))
	return &pb.ScanConversationsResponse{ConversationIds: ids, Next: next}, nil
}
