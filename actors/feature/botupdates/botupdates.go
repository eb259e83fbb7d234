// Package botupdates implements the update queue of a bot.
package botupdates

import (
	"kith/actors/entity"
	"kith/actors/pb"
)

// Feature implements the BotUpdates service.
var Feature = entity.Feature{Name: "botupdates", Parts: []entity.Part{
	entity.Command(enqueue),
}}

func enqueue(*entity.Tx, *pb.EnqueueBotUpdatesRequest) (*pb.EnqueueBotUpdatesResponse, error) {
	return &pb.EnqueueBotUpdatesResponse{}, nil
}
