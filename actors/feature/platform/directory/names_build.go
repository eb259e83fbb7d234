package directory

import (
	"time"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/user"
)

// The index builds itself by telling every user to send their prefixes. Asking for them would race with renames. The
// host's sweep only starts the build: it is much slower, and each replica set finishes it separately.

const (
	// buildBatch is the number of users that the build visits in about a second. It takes a fifth of a core.
	buildBatch = 500
	// buildSettle is how long the last batch has to answer. Later answers are like renames that are still in flight.
	buildSettle = 5 * time.Second
)

var nameIndexState = entity.OneRow[pb.NameIndexState]()

// backfillName also removes a user whom a node without the index has erased.
func backfillName(tx *entity.Tx) {
	if user.IsErased(tx) {
		unindexName(tx)
	} else {
		indexName(tx)
	}
}

// startBuild does nothing if the current version is built or being built.
func startBuild(tx *entity.Tx) {
	version := nameIndexVersion()
	if state, _ := nameIndexState.Get(tx); state.GetVersion() != version {
		nameIndexState.Put(tx, &pb.NameIndexState{Version: version, Next: entity.FirstNumber(tx.Self().Tenant, pb.Kind_USER, 0)})
		tx.TellAtAnonymous(nil, tx.Soon(), &pb.BuildNameIndexRequest{})
	}
}

func buildNameIndex(tx *entity.Tx, req *pb.BuildNameIndexRequest) (*pb.NameIndexResponse, error) {
	state := nameIndexState.Edit(tx)
	if state.Next == 0 {
		state.Ready = true
		nameIndexState.Put(tx, state)
		return &pb.NameIndexResponse{}, nil
	}
	batch, err := entity.Ask[*pb.ScanUsersResponse](tx, &pb.ScanUsersRequest{From: state.Next, Limit: buildBatch})
	if err != nil {
		return nil, err
	}
	for _, number := range batch.Users {
		tx.Tell(entity.Ref{Tenant: tx.Self().Tenant, Kind: pb.Kind_USER, ID: number}, &pb.ReindexNameRequest{})
	}
	state.Next = batch.Next
	nameIndexState.Put(tx, state)
	when := tx.Soon()
	if state.Next == 0 {
		when = tx.Now().Add(buildSettle)
	}
	tx.TellAtAnonymous(nil, when, req)
	return &pb.NameIndexResponse{}, nil
}

func reindexName(tx *entity.Tx, _ *pb.ReindexNameRequest) (*pb.NameIndexResponse, error) {
	backfillName(tx)
	return &pb.NameIndexResponse{}, nil
}
