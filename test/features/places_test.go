package features_test

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
	"kith.example/geo"
)

func (s *server) putPlace(who string, id uint64, at geo.Point, until int64) {
	s.T.Helper()
	do[*pb.PutPlaceResponse](s, caller(1, who), "Places.Put", &pb.PutPlaceRequest{ConversationId: id, Latitude: at.Lat, Longitude: at.Lng, Until: until})
}

// placesAround returns all places in the district that contains a point.
func (s *server) placesAround(at geo.Point, limit uint32) (all []*pb.Place) {
	s.T.Helper()
	for req := (&pb.AroundPlacesRequest{District: geo.At(at, geo.Coarsest).District(), Limit: limit}); ; {
		page := do[*pb.AroundPlacesResponse](s, caller(1, "stranger"), "Places.Around", req)
		all = append(all, page.Places...)
		req.Cursor = page.Cursor
		if req.Cursor == "" {
			return all
		}
	}
}

func (s *server) groupForMap(c entity.Caller) uint64 {
	s.T.Helper()
	return do[*pb.CreateGroupResponse](s, c, "Groups.Create", &pb.CreateGroupRequest{
		Name:          "team",
		JoinRule:      pb.JoinRule_OPEN,
		HistoryHidden: true,
	}).ConversationId
}

func TestPlaces_EndLeavesNoRowAndNotifiesMembers(t *testing.T) {
	t.Parallel()
	me, owner := caller(1, ann), caller(1, "owner")
	for name, ends := range map[string]func(s *server, id uint64){
		"removed":      func(s *server, id uint64) { s.Try(owner, "Places.Remove", &pb.RemovePlaceRequest{ConversationId: id}) },
		"time is over": func(s *server, _ uint64) { s.Wait(time.Hour) },
		"closed": func(s *server, id uint64) {
			s.Try(owner, "Groups.Change", &pb.ChangeGroupRequest{ConversationId: id, JoinRule: pb.JoinRule_INVITED})
		},
		"dissolved":  func(s *server, id uint64) { s.Try(owner, "Groups.Dissolve", &pb.DissolveRequest{ConversationId: id}) },
		"she leaves": func(s *server, id uint64) { s.Try(me, "Groups.Leave", &pb.LeaveRequest{ConversationId: id}) },
		"she is removed": func(s *server, id uint64) {
			s.Try(owner, "Groups.Remove", &pb.RemoveRequest{ConversationId: id, UserId: ann})
		},
		"she is no admin": func(s *server, id uint64) {
			s.Try(owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: ann, Role: pb.Role_MEMBER})
		},
		"she is a minor": func(s *server, _ uint64) {
			pol, _ := policy.Profile("dev")
			user.AskAge.Set(&pol, true)
			s.SetPolicy(pol)
			s.Try(me, "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: "2009-06-01"})
		},
		"she is erased": func(s *server, _ uint64) {
			s.SetExternalReply("Accounts.RecordErasure", &pb.RecordErasureResponse{})
			s.DeleteAccount(me)
		},
	} {
		for kind, open := range map[string]func(*server, entity.Caller) uint64{"group": (*server).groupForMap, "channel": (*server).createChannel} {
			t.Run(kind+", "+name, func(t *testing.T) {
				s := newServer(t)
				id := open(s, owner)
				s.joinAs(ann, id)
				do[*pb.SetRoleResponse](s, owner, "Groups.SetRole", &pb.SetRoleRequest{ConversationId: id, UserId: ann, Role: pb.Role_ADMIN})
				s.putPlace(ann, id, louvre, s.Now().Add(time.Hour).UnixMilli())
				rows := func() (tables []string) {
					_ = s.Rows().Scan(nil, nil, false, func(key, _ []byte) bool { // In-memory scans never fail.
						if table, _ := s.Registry.TableOf(key); strings.Contains(table, "Place") {
							tables = append(tables, table)
						}
						return true
					})
					return tables
				}
				point := binary.LittleEndian.AppendUint64(nil, math.Float64bits(louvre.Lat))
				told := 0
				if len(rows()) != 3 || !s.AnyRowHas(point) {
					t.Fatalf("the place has the rows %v", rows())
				}
				s.OnEvent = func(e *entity.Event) {
					if e.Type.Name == "PlaceChanged" || e.Type.Name == "GroupDissolved" {
						told++
					}
				}
				ends(s, id)
				if len(rows()) > 0 || s.AnyRowHas(point) || told != 1 {
					t.Errorf("rows of %v are left, one has the point: %v, and the members were told %d times", rows(), s.AnyRowHas(point), told)
				}
			})
		}
	}
}

func TestPlaces_ExportedOnlyToCreator(t *testing.T) {
	t.Parallel()
	s := newObserverFixture(t)
	do[*pb.DeclareAgeResponse](s.server, caller(1, ann), "Ages.Declare", &pb.DeclareAgeRequest{BirthDate: "1980-06-01"})
	hidden := true
	do[*pb.ChangeGroupResponse](s.server, caller(1, ann), "Groups.Change", &pb.ChangeGroupRequest{ConversationId: s.team, HistoryHidden: &hidden})
	s.putPlace(ann, s.team, louvre, 0)
	for who, want := range map[string]bool{ann: true, "member": false} {
		if got := strings.Contains(fmt.Sprint(s.exportRows(caller(1, who))), "48.861"); got != want {
			t.Errorf("the copy for %s has the point: %v", who, got)
		}
	}
}

func TestPlaces_EmptyGroupsRankLast(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	for i := range 60 {
		spammer := fmt.Sprint("spammer", i/5)
		s.putPlace(spammer, s.groupForMap(caller(1, spammer)), louvre, 0)
	}
	joined := s.groupForMap(caller(1, ann))
	invited := s.createChannel(caller(1, ann))
	left := s.createChannel(caller(1, ann))
	var guests []string
	for i := range 8 {
		guests = append(guests, fmt.Sprint("guest", i))
		s.OpenDirect(caller(1, ann), caller(1, guests[i]))
		s.joinAs(guests[i], left)
	}
	for _, id := range []uint64{joined, invited, left} {
		s.putPlace(ann, id, louvre, 0)
	}
	do[*pb.InviteResponse](s, caller(1, ann), "Groups.Invite", &pb.InviteRequest{ConversationId: invited, UserIds: guests[:4]})
	for i, guest := range guests {
		s.joinAs(guest, joined)
		if i > 0 {
			do[*pb.LeaveResponse](s, caller(1, guest), "Groups.Leave", &pb.LeaveRequest{ConversationId: left})
		}
	}
	for _, limit := range []uint32{0, 1, 7, 1000} {
		var ids []uint64
		for _, p := range s.placesAround(louvre, limit) {
			ids = append(ids, p.ConversationId)
		}
		if len(ids) != 63 || len(slices.Compact(slices.Sorted(slices.Values(ids)))) != 63 || !slices.Equal(ids[:3], []uint64{joined, invited, left}) {
			t.Errorf("pages of %d have %v, want 63 that begin with %d, %d and %d", limit, ids, joined, invited, left)
		}
	}
}

func TestPlaces_FoundAtPolesAndDateLine(t *testing.T) {
	t.Parallel()
	for at, from := range map[geo.Point]geo.Point{
		{Lat: 90, Lng: 10}: {Lat: 90, Lng: -170}, {Lat: -90}: {Lat: -90, Lng: 99}, {Lat: -16.8, Lng: 180}: {Lat: -16.8, Lng: -180},
		// The last point is in a pentagonal H3 cell.
		{Lat: 51.4779, Lng: -1e-9}: {Lat: 51.4779}, {Lat: 64.7, Lng: 10.5362}: {Lat: 64.7, Lng: 10.5362},
	} {
		s := newServer(t)
		s.putPlace(ann, s.groupForMap(caller(1, ann)), at, 0)
		if got := s.placesAround(from, 0); len(got) != 1 || math.Signbit(got[0].Longitude) {
			t.Errorf("from %v the place at %v is %v", from, at, got)
		}
	}
}

func TestPlaces_MinorGetsPointOnlyAsMember(t *testing.T) {
	t.Parallel()
	s := newServer(t)
	ann, mia := s.SignUp("ann"), s.SignUp("mia")
	s.correctToMinor(mia)
	channel := s.createChannel(ann)
	s.putPlace("ann", channel, geo.Point{Lat: 52.5, Lng: 13.4}, 0)
	get := &pb.GetPlaceRequest{ConversationId: channel}
	if got := do[*pb.GetPlaceResponse](s, mia, "Places.Get", get); got.Place != nil {
		t.Errorf("a minor who has found the channel gets %v", got)
	}
	s.joinAs("mia", channel)
	if do[*pb.GetPlaceResponse](s, mia, "Places.Get", get).Place == nil {
		t.Error("a member does not get it")
	}
}
