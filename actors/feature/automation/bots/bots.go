// Package bots implements bot accounts and the ways in which users interact with them.
//
// A bot is a user entity with a Bot row, and an ordinary member of its conversations, so rights, files, reports
// and erasure need no code of their own. Its ID contains its username, which lets a conversation route
// "/start@shop_bot" without an ask, and is why the username cannot change.
//
// The Bot API (internal/service/botapi) calls the native methods on a bot's behalf. Privacy mode is part of the
// bot's ReadScope; see conversation/bots.go.
//
// accounts.go creates and deletes bots, menu.go keeps commands and reply keyboards, callbacks.go routes button
// presses, and reads.go returns what a bot can see.
package bots

import (
	"kith.example/actors/conversation"
	"kith.example/actors/entity"
	"kith.example/actors/pb"
)

// Feature implements the Bots and BotReads services.
var Feature = entity.Feature{Name: "bots", Parts: []entity.Part{
	entity.Command(register),
	entity.Query(checkOwner),
	entity.Command(initBot),
	entity.Command(addOwned),
	entity.Command(addListed),
	entity.Query(list),
	entity.Query(listAll),
	entity.Query(get),
	entity.Query(load),
	entity.Command(change),
	entity.Command(setProfile),
	entity.Command(setToken),
	entity.Command(remove),
	entity.After(onAccountErased),
	entity.Before(beforeForgetRelation),
	entity.Before(beforeForgetOwner),

	entity.After(onMessageSent),
	entity.Command(setCommands),
	entity.Query(getCommands),
	entity.Query(menu),
	entity.Command(press),
	entity.Command(answerCallback),

	entity.Query(readBatch),
	entity.Query(readChat),
	entity.Query(readUser),
	entity.Command(numberReplyBlock),
	entity.Query(findReplyBlock),
	entity.Query(disclosed),
}}

func onMessageSent(tx *entity.Tx, sent *pb.MessageSent) error {
	if sent.Markup != nil {
		updateKeyboards(tx, sent)
	}
	// Messages.Forward notifies each bot once for all of its copies, and a payment has its own kind of update.
	if sent.Forwarded == nil && sent.Content.GetPaymentReceipt() == nil {
		conversation.NotifyBotsOfMessages(tx, tx.Head().Message)
	}
	return nil
}
