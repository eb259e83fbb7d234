package apps

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"io"
	"net/url"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"kith.example/actors/entity"
	"kith.example/actors/limiter"
	"kith.example/actors/pb"
	"kith.example/gateway/httpapi"
	"kith.example/gateway/wire"
	"kith.example/internal/export"
)

const (
	// maxExports limits a node's concurrent exports of apps. A developer can run one.
	maxExports = 8
	// scanPage is the number of conversations that one query finds.
	scanPage = 100
)

// serveExport streams an app's data as a ZIP file. It calls the entities directly, so neither the app's
// quotas nor its suspension apply.
func (s *Service) serveExport(x *httpapi.Exchange) *httpapi.Problem {
	a, err := s.authorizeExport(x.Caller, x.PathValue("app"))
	if err != nil {
		return httpapi.ProblemOf(err)
	}
	slot, err := s.exports.Take(limiter.PartyOf(x.Caller), 1)
	if err != nil {
		return httpapi.ProblemOf(errExportBusy)
	}
	allowed := x.AccessCheck()
	x.SendAttachment(httpapi.Attachment{Name: a.row.Name + ".zip", ContentType: "application/zip", Write: func(to io.Writer) error {
		defer slot.Release()
		err := (&archive{app: a, zip: zip.NewWriter(to), allowed: allowed}).write()
		if err != nil {
			s.Log.Warn("app export failed", "tenant", a.row.Tenant, "error", err)
		}
		return err
	}})
	return nil
}

func (s *Service) authorizeExport(caller entity.Caller, name string) (*app, error) {
	d, err := s.loadDeveloper(caller)
	if err != nil {
		return nil, err
	}
	a, err := d.appNamed(name)
	if err == nil {
		err = d.allowChange()
	}
	if err == nil {
		err = s.Admin.Audit(d.actor(), a.row.Tenant, "tenant.export")
	}
	return a, err
}

// An archive is an export in progress. It holds one page at a time, so it lists the users or groups again
// for each file.
type archive struct {
	*app
	zip     *zip.Writer
	allowed func() error
}

// A record is one line of a JSON Lines file: an API response, and the user or conversation that it is about.
type record struct {
	UserID         string          `json:"user_id,omitempty"`
	ConversationID uint64          `json:"conversation_id,omitempty"`
	Data           json.RawMessage `json:"data"`
}

// A table is one JSON Lines file. It contains the responses to a query about each of its subjects.
type table struct {
	name     string
	subjects func(yield func(record) error) error
	query    func(record) proto.Message
	asUser   bool
}

func (w *archive) write() error {
	for _, t := range []table{
		{"users", w.users, func(r record) proto.Message { return &pb.GetUserRequest{UserId: r.UserID} }, false},
		{"friends", w.users, func(record) proto.Message { return &pb.ListFriendsRequest{} }, true},
		{"blocks", w.users, func(record) proto.Message { return &pb.ListBlockedRequest{} }, true},
		{"files", w.uploaders, func(record) proto.Message { return &pb.ListFilesRequest{} }, true},
		{"groups", w.groups, func(r record) proto.Message { return &pb.GetGroupRequest{ConversationId: r.ConversationID} }, false},
		{"members", w.groups, func(r record) proto.Message { return &pb.GroupMembersRequest{ConversationId: r.ConversationID} }, false},
		{"rooms", w.rooms, func(r record) proto.Message { return &pb.GetRoomRequest{ConversationId: r.ConversationID} }, false},
		{"messages", w.conversations, func(r record) proto.Message { return &pb.ExportMessagesRequest{ConversationId: r.ConversationID} }, false},
	} {
		if err := w.writeTable(t); err != nil {
			return err
		}
	}
	if err := w.uploaders(w.writeFiles); err != nil {
		return err
	}
	if _, err := w.open(w.row); err != nil { // The app was deleted, so its data only seemed to end.
		return err
	}
	return w.zip.Close()
}

func (w *archive) writeTable(t table) error {
	file, err := w.zip.CreateHeader(&zip.FileHeader{Name: t.name + ".jsonl", Method: zip.Deflate, Modified: w.Now()})
	if err != nil {
		return err
	}
	lines := json.NewEncoder(file)
	lines.SetEscapeHTML(false)
	return t.subjects(func(r record) error {
		as := w.backend()
		if t.asUser {
			as = entity.UserCaller(as.Tenant, r.UserID, "")
		}
		return eachPage(w, as, t.query(r), func(page proto.Message) (err error) {
			if r.Data, err = wire.AppendJSON(nil, page); err != nil || proto.Size(page) == 0 {
				return err
			}
			return lines.Encode(r)
		})
	})
}

func (w *archive) writeFiles(r record) error {
	owner := entity.UserCaller(w.backend().Tenant, r.UserID, "")
	return eachItem(w, owner, &pb.ListFilesRequest{}, (*pb.ListFilesResponse).GetFiles, func(f *pb.FileItem) error {
		if f.State != pb.OwnFile_READY {
			return nil
		}
		body, err := w.Admin.OpenFile(owner, &pb.FilePlace{Ref: f.Ref}, w.allowed)
		if err != nil {
			return ignoreGone(err)
		}
		file, err := w.zip.CreateHeader(&zip.FileHeader{Name: "files/" + url.PathEscape(f.Ref), Modified: w.Now()})
		if err == nil {
			_, err = io.Copy(file, body)
		}
		return errors.Join(err, body.Close())
	})
}

func (w *archive) users(yield func(record) error) error {
	return eachItem(w, w.backend(), &pb.ListUsersRequest{}, (*pb.ListUsersResponse).GetUsers,
		func(u *pb.ListedUser) error { return yield(record{UserID: u.UserId}) })
}

// uploaders is like users, but includes the unlisted account that owns the backend's uploads.
func (w *archive) uploaders(yield func(record) error) error {
	if err := yield(record{UserID: entity.AdminID}); err != nil {
		return err
	}
	return w.users(yield)
}

func (w *archive) groups(yield func(record) error) error {
	return eachItem(w, w.backend(), &pb.ListGroupsRequest{}, (*pb.ListGroupsResponse).GetGroups,
		func(c *pb.ListedConversation) error { return yield(record{ConversationID: c.ConversationId}) })
}

func (w *archive) rooms(yield func(record) error) error {
	return eachItem(w, w.backend(), &pb.ListRoomsRequest{}, (*pb.ListRoomsResponse).GetRooms,
		func(c *pb.ListedConversation) error { return yield(record{ConversationID: c.ConversationId}) })
}

func (w *archive) conversations(yield func(record) error) error {
	req := &pb.ScanConversationsRequest{From: entity.FirstNumber(w.backend().Tenant, pb.Kind_CONVERSATION, 0), Limit: scanPage}
	return eachItem(w, w.backend(), req, (*pb.ScanConversationsResponse).GetConversationIds,
		func(id uint64) error { return yield(record{ConversationID: id}) })
}

func eachItem[Page proto.Message, Item any](w *archive, as entity.Caller, req proto.Message, items func(Page) []Item, yield func(Item) error) error {
	return eachPage(w, as, req, func(page Page) error {
		for _, item := range items(page) {
			if err := yield(item); err != nil {
				return err
			}
		}
		return nil
	})
}

// eachPage yields every page of a query, without its cursor.
func eachPage[Page proto.Message](w *archive, as entity.Caller, req proto.Message, yield func(Page) error) error {
	for more := true; more; {
		if err := w.allowed(); err != nil {
			return err
		}
		var page Page
		if err := w.Admin.Retry(func() (err error) {
			page, err = call[Page](w.Service, as, proto.Clone(req))
			return err
		}); err != nil {
			return ignoreGone(err)
		}
		more = moveCursor(page.ProtoReflect(), req.ProtoReflect())
		if err := yield(page); err != nil {
			return err
		}
	}
	return nil
}

// moveCursor moves a page's cursor to the request. It returns false after the last page.
func moveCursor(page, req protoreflect.Message) bool {
	for from, to := range map[protoreflect.Name]protoreflect.Name{"cursor": "cursor", "after": "after", "next": "from"} {
		if field := page.Descriptor().Fields().ByName(from); field != nil && page.Has(field) {
			req.Set(req.Descriptor().Fields().ByName(to), page.Get(field))
			page.Clear(field)
			return true
		}
	}
	return false
}

// ignoreGone returns nil if err means that an item no longer exists.
func ignoreGone(err error) error {
	if code := entity.Public(err).Code; code == entity.NotFound || code == entity.Expired || errors.Is(err, export.ErrLost) {
		return nil
	}
	return err
}
