package posts

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// Posts are viewed individually, in a feed or through a link, so a read position like the one in channels
// would count posts that were never seen. Instead, each post keeps a k-minimum values (KMV) sketch: the
// smallest hashes of its viewers. Repeat views produce the same hash, and the largest stored hash gives an
// estimate of the total.

const (
	// sketchSize is the number of hashes kept per post, which takes 2 KB. Higher counts have a standard
	// error of about 4.4%.
	sketchSize = 512
	// minViews is the lowest view count that is shown. With fewer views, members could guess who the
	// viewers were.
	minViews = 5
	// maxViewedPerCall limits a View request to one page of posts.
	maxViewedPerCall = defaultPage
)

var viewers = entity.TableBy[pb.PostViewersKey]()

// view records post views. It stores no request ID and emits no event, because either would record who
// read which post.
func view(tx *entity.Tx, req *pb.ViewPostsRequest) (*pb.ViewPostsResponse, error) {
	resp := &pb.ViewPostsResponse{}
	reader := conversation.NewReader(tx, tx.Caller())
	if len(req.Seqs) > maxViewedPerCall {
		return nil, entity.ErrTooManyItems.With("seqs", maxViewedPerCall)
	}
	if !conversation.HasPosts(tx) || reader.Member() == nil && !reader.CanVisit() {
		return resp, nil
	}
	me, err := entity.Ask[*pb.PostViewerResponse](tx, &pb.PostViewerRequest{})
	if len(me.GetMark()) == 0 {
		return resp, err
	}
	if m := reader.Member(); m != nil {
		if hides, err := conversation.HidesViews(tx, m); hides || err != nil {
			return resp, err
		}
	}
	var posts []*entity.Event
	for _, seq := range req.Seqs {
		if post := tx.Event(seq); post != nil && post.By != tx.Caller().User && !conversation.IsRestrictedPost(tx, seq) {
			posts = append(posts, post)
		}
	}
	for _, post := range reader.Filter(posts) {
		key := pb.PostViewersKey{Seq: post.Seq}
		row := viewers.Edit(tx, pb.PostViewersKey{Seq: post.Seq})
		if addViewer(row, binary.BigEndian.Uint32(tx.KeyedHash("view", fmt.Sprint(tx.Self().ID, post.Seq), string(me.Mark)))) {
			viewers.Put(tx, key, row)
		}
	}
	return resp, nil
}

// viewer returns the pseudonym under which a user's views are counted. It is derived from their account
// row, so stored hashes cannot be linked to the user after erasure. Until then, anyone who can read the store can test
// whether the user viewed a post that has few readers.
func viewer(v *entity.View, _ *pb.PostViewerRequest) (*pb.PostViewerResponse, error) {
	sharing, err := entity.Ask[*pb.SharingResponse](v, &pb.SharingRequest{})
	account, known := user.Accounts.Get(v)
	if !sharing.GetOn() || !known {
		return &pb.PostViewerResponse{}, err
	}
	return &pb.PostViewerResponse{Mark: v.KeyedHash("viewer", account.UserId, fmt.Sprint(account.ClaimedAt))[:8]}, nil
}

// addViewer adds hash to the sketch, and reports whether the sketch changed.
func addViewer(row *pb.PostViewers, hash uint32) bool {
	i, known := slices.BinarySearch(row.Least, hash)
	if known || i == sketchSize {
		return false
	}
	row.Least = slices.Insert(row.Least, i, hash)[:min(len(row.Least)+1, sketchSize)]
	return true
}

func viewsOf(v *entity.View, seq uint64) uint32 {
	row, _ := viewers.Get(v, pb.PostViewersKey{Seq: seq})
	if n := countViewers(row.GetLeast()); n >= minViews {
		return n
	}
	return 0
}

func countViewers(least []uint32) uint32 {
	if len(least) < sketchSize {
		return uint32(len(least))
	}
	return uint32(max(sketchSize, (sketchSize-1)*math.MaxUint32/uint64(least[sketchSize-1])))
}
