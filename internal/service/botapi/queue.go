package botapi

import (
	"net/http"

	"kith.example/actors/pb"
)

func (r *request) readQueue(req *pb.ReadBotUpdatesRequest) (*pb.ReadBotUpdatesResponse, error) {
	return callAs[*pb.ReadBotUpdatesResponse](r.Service, r.bot.caller, req)
}

func (r *request) confirmUpdates(ids ...uint64) error {
	_, err := callAs[*pb.ConfirmBotUpdatesResponse](r.Service, r.bot.caller, &pb.ConfirmBotUpdatesRequest{Ids: ids})
	return err
}

// reportGiven lets an unverified offset confirm the updates up to the given ID.
func (r *request) reportGiven(through uint64) error {
	_, err := callAs[*pb.ConfirmBotUpdatesResponse](r.Service, r.bot.caller, &pb.ConfirmBotUpdatesRequest{GivenThrough: through})
	return err
}

// prepareUpdates renders a prefix of the queued updates, usually all of them. An update that cannot be
// delivered is nil in the result, and is removed from the queue so that it does not block later ones.
func (r *request) prepareUpdates(queued []*pb.BotUpdate) ([]*Update, error) {
	updates, err := r.renderUpdates(queued)
	switch {
	case err == nil:
	case translateError(err).code != http.StatusBadRequest: // A retry may succeed.
		return nil, err
	case len(queued) > 1: // The batch may exceed the limits of one query.
		return r.prepareUpdates(queued[:len(queued)/2])
	default:
		r.Log.Warn("dropping a bot update that cannot be rendered", "kind", queued[0].Kind.String(), "error", err)
		updates = []*Update{nil}
	}
	var skipped []uint64
	for i, u := range updates {
		if u == nil {
			skipped = append(skipped, queued[i].Id)
		} else {
			u.UpdateID = int64(queued[i].Id)
		}
	}
	if skipped == nil {
		return updates, nil
	}
	return updates, r.confirmUpdates(skipped...)
}
