package main

// The ops in this file let the runner use this driver for the other devices in an encrypted chat. Other SDKs' drivers
// do not need them.

import (
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/api"
)

// historyPage is the server's default limit.
const historyPage = 100

// callContentMethod calls a method that only a device with keys can use.
func callContentMethod(ctx context.Context, c *kith.Client, method string, request json.RawMessage) (object, error) {
	switch method {
	case api.MessagesSend.Name:
		return callJSON(ctx, c, api.MessagesSend, request)
	case api.MessagesEdit.Name:
		return callJSON(ctx, c, api.MessagesEdit, request)
	case api.ReactionsReact.Name:
		return callJSON(ctx, c, api.ReactionsReact, request)
	case api.ReactionsList.Name:
		return callJSON(ctx, c, api.ReactionsList, request)
	}
	return nil, fmt.Errorf("unknown method %q", method)
}

func callJSON[Req, Res any](ctx context.Context, c *kith.Client, method api.Method[Req, Res], request json.RawMessage) (result object, err error) {
	req := new(Req)
	if err := protojson.Unmarshal(request, any(req).(proto.Message)); err != nil {
		return nil, err
	}
	resp, err := kith.Call(ctx, c, method, req)
	if err != nil {
		return nil, err
	}
	if sent, ok := any(resp).(*api.SendResponse); ok {
		return object{"seq": sent.Seq}, nil // Standard JSON would make it a string.
	}
	data, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(any(resp).(proto.Message))
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(data, &result)
	return result, err
}

// history returns the texts of a chat's decrypted messages, by seq.
func history(ctx context.Context, c *kith.Client, chat uint64) (object, error) {
	texts := map[uint64]string{}
	req := &api.HistoryRequest{ConversationId: chat, Limit: historyPage}
	for {
		page, err := kith.Call(ctx, c, api.MessagesHistory, req)
		if err != nil {
			return nil, err
		}
		for _, e := range page.Events {
			var sent api.MessageSent
			isMessage := api.EventType(e.Type) == api.EventType_EVENT_TYPE_MESSAGE_SENT && proto.Unmarshal(e.Body, &sent) == nil
			if isMessage && sent.GetContent().GetEncrypted() == nil {
				texts[e.Seq] = sent.GetContent().GetText().GetText()
			}
		}
		if !page.MoreBefore || len(page.Events) == 0 {
			return object{"texts": texts}, nil
		}
		req.Where = &api.HistoryRequest_Before{Before: page.Events[0].Seq}
	}
}
