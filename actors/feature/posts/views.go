package posts

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"kith/actors/conversation"
	"kith/actors/entity"
	"kith/actors/pb"
	"kith/actors/user"
)

// Posts are read one by one, in a feed or by a link, so a mark up to which somebody has read, as in channels, would count
// what they have never seen. A post keeps the smallest hashes of its readers instead: the same reader always has the same one,
// and the largest of those that are kept tells how many there are in all.

const (
	// sketchSize is the number of those hashes. 512: a row of 2 KB, and an error of about 4.4 % above that number.
	sketchSize = 512
	// minViews is the smallest number of views that is shown. Members know each other, and could tell who that was.
	minViews = 5
	// maxViewedPerCall bounds the posts of one request: a page.
	maxViewedPerCall = defaultPage
)

var viewers = entity.TableBy[pb.PostViewersKey]()

// view has no request id and emits no event: both would say who has read what.
func view(tx *entity.Tx, req *pb.ViewPostsRequest) (*pb.ViewPostsResponse, error) {
	resp, reader := &pb.ViewPostsResponse{}, conversation.NewReader(tx, tx.Caller())
	if len(req.Seqs) > maxViewedPerCall {
		return nil, entity.Errorf(entity.TooLarge, "a request can list at most %d posts", maxViewedPerCall)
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
		key, row := pb.PostViewersKey{Seq: post.Seq}, viewers.Edit(tx, pb.PostViewersKey{Seq: post.Seq})
		if addViewer(row, binary.BigEndian.Uint32(tx.KeyedHash("view", fmt.Sprint(tx.Self().ID, post.Seq), string(me.Mark)))) {
			viewers.Put(tx, key, row)
		}
	}
	return resp, nil
}

// viewer runs on the reader. The mark depends on a row that goes when they are erased, so that no hash leads to them then.
func viewer(v *entity.View, _ *pb.PostViewerRequest) (*pb.PostViewerResponse, error) {
	sharing, err := entity.Ask[*pb.SharingResponse](v, &pb.SharingRequest{})
	account, known := user.Accounts.Get(v)
	if !sharing.GetOn() || !known {
		return &pb.PostViewerResponse{}, err
	}
	return &pb.PostViewerResponse{Mark: v.KeyedHash("viewer", account.UserId, fmt.Sprint(account.ClaimedAt))[:8]}, nil
}

// addViewer reports whether the row has changed.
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
