package signin

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
	"kith.example/geo"
)

const (
	// A sign-in is unusual after manyTries wrong codes or passwords, or after manyDevices new devices
	// within an hour.
	manyTries, manyDevices = 3, 2
	// fastestKmPerHour is the threshold for impossible travel, about the speed of an airliner.
	fastestKmPerHour = 1000
)

// riskSignals returns the risk factors of a sign-in on a new device.
func riskSignals(tx *entity.Tx, req *pb.SignInDeviceRequest) (all []pb.SecurityEntry_Risk) {
	usualNetwork := false
	tooFar := false
	lately := 0
	for _, d := range user.KnownDevices.Scan(tx, nil) {
		if !user.OnProbation(tx, d) {
			usualNetwork = usualNetwork || d.Network == req.Network
			tooFar = tooFar || within(tx, d.SeenAt, minTravelTime(d.Region, req.Region))
		}
		if within(tx, d.Unusual.GetAt(), time.Hour) {
			lately++
		}
	}
	for doubt, applies := range []bool{
		pb.SecurityEntry_NEW_DEVICE:         true,
		pb.SecurityEntry_NEW_NETWORK:        !usualNetwork,
		pb.SecurityEntry_AFTER_WRONG_TRIES:  req.First.WrongTries+req.Second.GetWrongTries() >= manyTries,
		pb.SecurityEntry_AFTER_LONG_ABSENCE: dormant(tx),
		pb.SecurityEntry_MANY_AT_ONCE:       lately >= manyDevices,
		pb.SecurityEntry_IMPOSSIBLE_TRAVEL:  tooFar,
		pb.SecurityEntry_DATA_CENTRE:        req.DataCentre,
		pb.SecurityEntry_NEW_SIM_CARD:       req.First.NewSimCard,
	} {
		if applies {
			all = append(all, pb.SecurityEntry_Risk(doubt))
		}
	}
	return all
}

// minTravelTime returns the shortest possible travel time between two regions, or 0 if either is unknown.
func minTravelTime(from, to *pb.Region) time.Duration {
	if from == nil || to == nil {
		return 0
	}
	point := func(r *pb.Region) geo.Point { return geo.Point{Lat: float64(r.Latitude), Lng: float64(r.Longitude)} }
	km := geo.DistanceMetres(point(from), point(to))/1000 - float64(from.RadiusKm) - float64(to.RadiusKm)
	return time.Duration(max(0, km)) * time.Hour / fastestKmPerHour
}
