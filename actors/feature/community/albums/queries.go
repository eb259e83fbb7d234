package albums

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

const (
	// Default and maximum page sizes, chosen to fill one screen.
	albumsPage = 12
	itemsPage  = 60
	// A preview shows up to previewItems items (two rows of three), chosen from the first previewAmong
	// candidates.
	previewItems = 6
	previewAmong = 12
	// maxVisibilityChecks limits the item visibility checks per query. Each check can use three asks from
	// the query_asks budget.
	maxVisibilityChecks = 60
	// readBatch is the number of rows that List may read before it ends the page.
	readBatch = 800
)

func list(v *entity.View, req *pb.ListAlbumsRequest) (*pb.ListAlbumsResponse, error) {
	before, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, albumsPage), albumsPage))
	if err != nil {
		return nil, err
	}
	resp := &pb.ListAlbumsResponse{}
	reader := conversation.NewReader(v, v.Caller())
	if !conversation.HasPosts(v) || reader.Member() == nil && !reader.CanVisit() || req.About != 0 && !reads(v, reader, req.About) {
		return resp, nil
	}
	before = min(cmp.Or(before, math.MaxUint64), v.Head().Seq+1)
	from := conversation.ScanWindowStart(v, before)
	v.Unlimited(func() { fill(v, reader, resp, req.About, from, before, limit) })
	if resp.Cursor == "" && from > req.About {
		resp.Cursor = entity.Cursor(from)
	}
	return resp, nil
}

// fill appends the albums with seqs in [from, before) to resp. Albums hidden from the caller do not affect
// the cursor, so paging does not reveal them.
func fill(v *entity.View, reader *conversation.Reader, resp *pb.ListAlbumsResponse, about, from, before uint64, limit int) {
	readable := readableAlbums(v, reader, about, from, before, limit)
	entity.Prefetch(v, readable, limit, func(a album) { a.view(v) })
	rows, bytes := 0, 0
	for a := range readable {
		if len(resp.Albums) == limit || rows > readBatch || bytes > entity.MaxPageBytes/2 {
			resp.Cursor = entity.Cursor(a.post.Seq + 1)
			return
		}
		view, looked := a.view(v)
		resp.Albums = append(resp.Albums, view)
		rows = rows + looked
		bytes = bytes + entity.EncodedSize(view)
	}
}

// readableAlbums yields the albums in [from, before) that reader may read, newest first. If about is not 0,
// it yields only the albums about that post.
func readableAlbums(v *entity.View, reader *conversation.Reader, about, from, before uint64, pageSize int) iter.Seq[album] {
	matching := func(yield func(uint64, *pb.AlbumSettings) bool) {
		for key, row := range albums.ScanBefore(v, pb.AlbumSettingsKey{Seq: before}) {
			if key.Seq < from || key.Seq <= about || (about == 0 || row.About == about) && !yield(key.Seq, row) {
				return
			}
		}
	}
	fetch := func(seq uint64, _ *pb.AlbumSettings) { reads(v, reader, seq) }
	return func(yield func(album) bool) {
		for seq := range entity.ReadAhead(v, matching, pageSize, conversation.MaxScanWindow, fetch) {
			if a, ok := read(v, reader, seq); ok && !yield(a) {
				return
			}
		}
	}
}

func reads(v entity.Viewer, reader *conversation.Reader, seq uint64) bool {
	post := v.Event(seq)
	return post != nil && reader.CanRead(post)
}

func get(v *entity.View, req *pb.GetAlbumRequest) (*pb.GetAlbumResponse, error) {
	a, err := find(v, req.Seq)
	if err != nil {
		return nil, err
	}
	view, _ := a.view(v)
	return &pb.GetAlbumResponse{Album: view}, nil
}

// view returns the album as the caller sees it, and the approximate number of rows read.
func (a album) view(v *entity.View) (view *pb.AlbumView, looked int) {
	settings, _ := conversation.PostSettings.Get(v, pb.PostSettingsKey{Seq: a.post.Seq})
	view = &pb.AlbumView{
		Seq: a.post.Seq, Title: conversation.PlainText(a.post.Body.(*pb.MessageSent).Content), By: a.post.By, At: a.post.At,
		Shared: a.Shared, MayAdd: a.mayAdd(v) == nil, OnWeb: settings.GetOnWeb(),
	}
	if a.IsDeleted {
		view.Deleted = true
		view.By = ""
		view.Shared = false
		view.OnWeb = false
	}
	if a.About != 0 && reads(v, a.reader, a.About) {
		view.About = a.About
	}
	all := a.rows(v)
	others := a.SeesOthers()
	var shown []item
	for _, one := range slices.Backward(all) {
		if a.showsPendingRemoval(one.AlbumEntry) {
			view.PendingRemoval++
		}
		switch {
		case one.HiddenBy != 0 || !others && !a.IsUploader(one.AlbumEntry):
		case one.id == a.CoverId:
			shown = slices.Insert(shown, 0, one)
		default:
			shown = append(shown, one)
		}
	}
	view.Items = uint32(len(shown))
	entity.Prefetch(v, slices.Values(shown), previewAmong, func(one item) { a.Prefetch(one.AlbumEntry) })
	for _, one := range shown[:min(len(shown), previewAmong)] {
		if len(view.Preview) < previewItems && a.Sees(one.AlbumEntry) {
			view.Preview = append(view.Preview, a.show(v, one))
		}
	}
	return view, len(all) + previewAmong
}

func items(v *entity.View, req *pb.AlbumItemsRequest) (*pb.AlbumItemsResponse, error) {
	a, err := find(v, req.Seq)
	if err != nil {
		return nil, err
	}
	after, limit, err := entity.ParsePage(v, req.Cursor, min(cmp.Or(req.Limit, itemsPage), itemsPage))
	if err != nil {
		return nil, err
	}
	resp := &pb.AlbumItemsResponse{}
	bytes := 0
	entries := conversation.AlbumEntries.ScanAfter(v, pb.AlbumEntryBySeq(req.Seq), pb.AlbumEntryKey{Seq: req.Seq, Id: after})
	for key, entry := range entity.ReadAhead(v, entries, limit, maxItems, func(_ pb.AlbumEntryKey, entry *pb.AlbumEntry) { a.Prefetch(entry) }) {
		more := a.reader.QueryCount() < maxVisibilityChecks
		if req.PendingRemoval && !a.showsPendingRemoval(entry) || more && !a.Sees(entry) {
			continue
		}
		if !more || len(resp.Items) == limit || bytes > entity.MaxPageBytes/2 {
			resp.Cursor = entity.Cursor(key.Id - 1)
			break
		}
		one := a.show(v, item{key.Id, entry})
		resp.Items = append(resp.Items, one)
		bytes = bytes + entity.EncodedSize(one)
	}
	return resp, nil
}

// show converts an item to its API form. It does not check visibility.
func (a album) show(v *entity.View, one item) *pb.AlbumItemView {
	return &pb.AlbumItemView{
		Id: one.id, Item: one.Item, Caption: one.Caption, By: conversation.Name(v, one.By), At: one.At,
		MayRemove: a.mayRemove(one.AlbumEntry), Hidden: one.HiddenBy != 0,
	}
}
