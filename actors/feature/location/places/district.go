package places

import (
	"cmp"
	"fmt"
	"math/bits"
	"strings"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/geo"
)

// pageSize is the number of places per page. Each costs one query.
const pageSize = 50

var inDistrict = entity.TableBy[pb.DistrictPlaceKey]()

// rankOf returns a sort rank, lowest first, that drops by one each time the member count doubles. Empty
// groups therefore sort last. Districts rank places instead of capping them, because a spammer could fill
// a cap and lock everyone else out.
func rankOf(members uint32) uint32 { return uint32(bits.LeadingZeros32(members)) }

func districtOf(tx *entity.Tx, row *pb.PlaceLocation) entity.Ref {
	return entity.Cell(tx.Self().Tenant, geo.At(pointOf(row), geo.Coarsest).District())
}

func tellDistrict(tx *entity.Tx, row *pb.PlaceLocation, gone bool) {
	if row != nil {
		tx.Tell(districtOf(tx, row), &pb.UpdateDistrictPlaceRequest{ConversationId: tx.Self().ID, Rank: row.Rank, Gone: gone})
	}
}

func updateDistrict(tx *entity.Tx, req *pb.UpdateDistrictPlaceRequest) (*pb.UpdateDistrictPlaceResponse, error) {
	if key := (pb.DistrictPlaceKey{Rank: req.Rank, Conversation: req.ConversationId}); req.Gone {
		inDistrict.Delete(tx, key)
	} else {
		inDistrict.Put(tx, key, &pb.DistrictPlace{})
	}
	return &pb.UpdateDistrictPlaceResponse{}, nil
}

func around(v *entity.View, req *pb.AroundPlacesRequest) (*pb.AroundPlacesResponse, error) {
	if err := requireReader(v); err != nil {
		return nil, err
	}
	if !geo.IsDistrict(req.District) {
		return nil, entity.ErrFieldInvalid.With("district", fmt.Sprintf("must be the low 52 bits of an H3 cell of resolution %d", geo.Coarsest))
	}
	last, limit, err := paging(v, req)
	if err != nil {
		return nil, err
	}
	resp := &pb.AroundPlacesResponse{}
	var each []*pb.GetPlaceRequest
	for key := range inDistrict.ScanAfter(v, nil, last) {
		limit--
		if limit < 0 {
			resp.Cursor = entity.Cursor(uint64(last.Rank)) + "." + entity.Cursor(last.Conversation)
			break
		}
		last = key
		each = append(each, &pb.GetPlaceRequest{ConversationId: key.Conversation})
	}
	for _, said := range entity.AskAll[*pb.GetPlaceResponse](v, each) {
		// Skip conversations that are damaged or have moved to another district.
		if p := said.Reply.GetPlace(); p != nil && geo.At(geo.Point{Lat: p.Latitude, Lng: p.Longitude}, geo.Coarsest).District() == req.District {
			resp.Places = append(resp.Places, p)
		}
	}
	return resp, nil
}

func requireReader(v *entity.View) error {
	if v.Caller().IsTenant() {
		return requireOffered(v)
	}
	_, err := entity.Ask[*pb.OwnPlacesResponse](v, &pb.OwnPlacesRequest{})
	return err
}

// paging is like entity.ParsePage, for a cursor of the form "rank.conversation".
func paging(v *entity.View, req *pb.AroundPlacesRequest) (last pb.DistrictPlaceKey, limit int, err error) {
	first, second, _ := strings.Cut(req.Cursor, ".")
	rank, limit, err := entity.ParsePage(v, first, min(cmp.Or(req.Limit, pageSize), pageSize))
	id, _, err2 := entity.ParsePage(v, second, 0)
	return pb.DistrictPlaceKey{Rank: uint32(rank), Conversation: id}, limit, cmp.Or(err, err2)
}
