package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	kith "kith.example/sdk/go"
	"kith.example/sdk/go/e2ee/enginepb"
)

// engineRequest has the fields of all requests of the op "engine".
type engineRequest struct {
	RecoveryKey string   `json:"recovery_key"`
	Link        string   `json:"link"`
	Code        string   `json:"code"`
	UserID      string   `json:"user_id"`
	UserIDs     []string `json:"user_ids"`
	Chat        chatID   `json:"conversation_id"`
}

func callEngine(ctx context.Context, e kith.Encryption, method string, request json.RawMessage) (object, error) {
	var req engineRequest
	if len(request) > 0 {
		if err := json.Unmarshal(request, &req); err != nil {
			return nil, err
		}
	}
	switch method {
	case "RecoveryKey":
		key, err := e.RecoveryKey(ctx)
		return object{"recovery_key": key}, err
	case "Unlock":
		return nil, e.Unlock(ctx, req.RecoveryKey)
	case "ResetIdentity":
		return nil, e.ResetIdentity(ctx)
	case "RequestLink":
		link, err := e.RequestLink(ctx)
		return object{"link": link.GetLink(), "code": link.GetCode()}, err
	case "ApproveLink":
		return nil, e.ApproveLink(ctx, req.Link, req.Code)
	case "Safety":
		safety, err := e.Safety(ctx, req.UserID)
		return object{"number": safety.GetNumber(), "verified": safety.GetVerified(), "changed": safety.GetChanged()}, err
	case "AcceptIdentity":
		return nil, e.AcceptIdentity(ctx, req.UserID)
	case "AcknowledgeMembers":
		return nil, e.AcknowledgeMembers(ctx, uint64(req.Chat), req.UserIDs...)
	case "StartSecretChat":
		chat, err := e.StartSecretChat(ctx, req.UserID)
		return object{"conversation_id": chatID(chat)}, err
	case "BackUp":
		return backupJSON(e.BackUp(ctx, nil))
	case "Restore":
		return backupJSON(e.Restore(ctx))
	}
	return nil, fmt.Errorf("unknown engine method %q", method)
}

func backupJSON(r *enginepb.BackupResult, err error) (object, error) {
	return object{"messages": r.GetMessages(), "files": r.GetFiles(), "damaged_parts": r.GetDamagedParts(), "problem": r.GetProblem()}, err
}

func encryptionJSON(e kith.Encryption) object {
	chats := map[chatID]object{}
	for id, status := range e.Chats().Get() {
		chats[chatID(id)] = object{"blocked": status.Blocked, "members": status.Members, "new_members": status.NewMembers}
	}
	return object{"device": strings.ToLower(e.Device().Get().State.String()), "chats": chats}
}
