// Package folders stores each user's chat folders in one row. The server validates and syncs their rules.
// Clients apply them, because a folder's contents change with every message that arrives or is read.
package folders

import (
	"slices"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"

	"kith.example/actors/entity"
	"kith.example/actors/pb"
	"kith.example/actors/policy"
	"kith.example/actors/user"
)

// Feature implements the Folders service.
var Feature = entity.Feature{Name: "folders", Parts: []entity.Part{
	entity.Command(create),
	entity.Command(update),
	entity.Command(changeChats),
	entity.Command(move),
	entity.Command(deleteFolder),
	entity.Query(list),
	entity.After(onDialogLeft),
	entity.Verify(pb.Kind_USER, check),
}}

const (
	// maxNameChars limits a folder's name, so that it fits on a tab.
	maxNameChars = 32
	// maxChats limits a folder's included chats, and also its excluded chats. It matches Telegram, and keeps
	// a folder under 2 KiB.
	maxChats = 100
)

var maxFolders = policy.NewInt("max_folders", 10, policy.Setting[int]{Unit: "folders", Min: 1, Max: 30, Premium: true,
	About: "limits the number of chat folders that a user can have. The default matches Telegram."})

var folders = entity.OneRow[pb.ChatFolders]()

func create(tx *entity.Tx, req *pb.CreateFolderRequest) (*pb.CreateFolderResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	row := folders.Edit(tx)
	if limit := user.Limit(tx, maxFolders); len(row.Folders) >= limit {
		return nil, errTooManyFolders.With(limit)
	}
	row.LastId = tx.NextID(row.LastId)
	folder, err := newFolder(tx, row.LastId, req.Name, req.Rules)
	if err != nil {
		return nil, err
	}
	row.Folders = append(row.Folders, folder)
	save(tx, row)
	return &pb.CreateFolderResponse{FolderId: folder.FolderId}, nil
}

func update(tx *entity.Tx, req *pb.UpdateFolderRequest) (*pb.UpdateFolderResponse, error) {
	row, i, err := editFolder(tx, req.FolderId)
	if err != nil {
		return nil, err
	}
	if row.Folders[i], err = newFolder(tx, req.FolderId, req.Name, req.Rules); err != nil {
		return nil, err
	}
	save(tx, row)
	return &pb.UpdateFolderResponse{}, nil
}

func changeChats(tx *entity.Tx, req *pb.ChangeFolderChatsRequest) (*pb.ChangeFolderChatsResponse, error) {
	row, i, err := editFolder(tx, req.FolderId)
	if err != nil {
		return nil, err
	}
	rules := row.Folders[i].Rules
	rules.IncludedIds = append(without(rules.IncludedIds, req.ExcludedIds...), req.IncludedIds...)
	rules.ExcludedIds = append(without(rules.ExcludedIds, req.IncludedIds...), req.ExcludedIds...)
	if row.Folders[i].Rules, err = normalizeRules(tx, rules); err != nil {
		return nil, err
	}
	save(tx, row)
	return &pb.ChangeFolderChatsResponse{}, nil
}

func move(tx *entity.Tx, req *pb.MoveFolderRequest) (*pb.MoveFolderResponse, error) {
	row, i, err := editFolder(tx, req.FolderId)
	if err != nil {
		return nil, err
	}
	if req.Position == 0 {
		return nil, entity.ErrFieldRequired.With("position")
	}
	folder := row.Folders[i]
	to := min(req.Position, uint32(len(row.Folders))) - 1
	row.Folders = slices.Insert(slices.Delete(row.Folders, i, i+1), int(to), folder)
	save(tx, row)
	return &pb.MoveFolderResponse{}, nil
}

func deleteFolder(tx *entity.Tx, req *pb.DeleteFolderRequest) (*pb.DeleteFolderResponse, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, err
	}
	row := folders.Edit(tx)
	if i := indexOf(row, req.FolderId); i >= 0 {
		row.Folders = slices.Delete(row.Folders, i, i+1)
		save(tx, row)
	}
	return &pb.DeleteFolderResponse{}, nil
}

func list(v *entity.View, _ *pb.ListFoldersRequest) (*pb.ListFoldersResponse, error) {
	if err := user.RequireSelf(v); err != nil {
		return nil, err
	}
	row, _ := folders.Get(v)
	return &pb.ListFoldersResponse{Folders: row.GetFolders(), MaxFolders: uint32(user.Limit(v, maxFolders))}, nil
}

// onDialogLeft removes the chat from all folders, so that it no longer counts toward maxChats.
func onDialogLeft(tx *entity.Tx, left *pb.DialogLeft) error {
	if !folders.Has(tx) {
		return nil
	}
	row := folders.Edit(tx)
	for _, f := range row.Folders {
		f.Rules.IncludedIds = without(f.Rules.IncludedIds, left.ConversationId)
		f.Rules.ExcludedIds = without(f.Rules.ExcludedIds, left.ConversationId)
	}
	save(tx, row)
	return nil
}

// check verifies that folders refer only to chats in the user's chat list.
func check(v *entity.View, report func(sentence string)) {
	row, _ := folders.Get(v)
	for _, f := range row.GetFolders() {
		for _, id := range slices.Concat(f.Rules.GetIncludedIds(), f.Rules.GetExcludedIds()) {
			if d, ok := user.Dialogs.Get(v, pb.DialogKey{Conversation: id}); !ok || d.Left {
				report("a folder refers to a chat that is not in the chat list")
			}
		}
	}
}

// editFolder returns a mutable copy of the caller's folders, and the index of the folder with the given ID.
func editFolder(tx *entity.Tx, id uint64) (*pb.ChatFolders, int, error) {
	if err := user.RequireSelf(tx); err != nil {
		return nil, 0, err
	}
	row := folders.Edit(tx)
	i := indexOf(row, id)
	if i < 0 {
		return nil, 0, errFolderNotFound
	}
	return row, i, nil
}

func indexOf(row *pb.ChatFolders, id uint64) int {
	return slices.IndexFunc(row.Folders, func(f *pb.ChatFolder) bool { return f.FolderId == id })
}

// save stores row and notifies the user's devices, unless nothing changed.
func save(tx *entity.Tx, row *pb.ChatFolders) {
	if old, _ := folders.Get(tx); !proto.Equal(old, row) {
		folders.Put(tx, row)
		tx.EmitAnonymous(&pb.FoldersChanged{})
	}
}

// newFolder validates a client's input and returns the folder to store.
func newFolder(v entity.Viewer, id uint64, name string, rules *pb.FolderRules) (*pb.ChatFolder, error) {
	name = strings.TrimSpace(name)
	switch {
	case name == "":
		return nil, entity.ErrFieldRequired.With("name")
	case utf8.RuneCountInString(name) > maxNameChars:
		return nil, entity.ErrFieldTooLong.With("name", maxNameChars)
	case strings.ContainsFunc(name, user.IsLayoutControl):
		return nil, entity.ErrFieldInvalid.With("name", "must not contain control characters")
	}
	rules, err := normalizeRules(v, rules)
	return &pb.ChatFolder{FolderId: id, Name: name, Rules: rules}, err
}

// normalizeRules validates rules, and returns a copy with sorted, deduplicated lists and no unknown fields.
func normalizeRules(v entity.Viewer, rules *pb.FolderRules) (*pb.FolderRules, error) {
	types := slices.Compact(slices.Sorted(slices.Values(rules.GetChatTypes())))
	for _, t := range types {
		if t == pb.FolderRules_CHAT_TYPE_UNSPECIFIED || pb.FolderRules_ChatType_name[int32(t)] == "" {
			return nil, entity.ErrFieldInvalid.With("chat_types", "must contain only known chat types")
		}
	}
	included, err := currentChats(v, rules.GetIncludedIds())
	if err != nil {
		return nil, err
	}
	excluded, err := currentChats(v, rules.GetExcludedIds())
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(excluded, func(id uint64) bool { return slices.Contains(included, id) }) {
		return nil, entity.ErrFieldInvalid.With("excluded_ids", "must not contain an included chat")
	}
	return &pb.FolderRules{
		ChatTypes: types, IncludedIds: included, ExcludedIds: excluded,
		ExcludeMuted: rules.GetExcludeMuted(), ExcludeRead: rules.GetExcludeRead(), ExcludeArchived: rules.GetExcludeArchived(),
	}, nil
}

// currentChats sorts and deduplicates ids. It drops chats that the user has left instead of failing,
// because a user can be removed from a chat while editing a folder.
func currentChats(v entity.Viewer, ids []uint64) (current []uint64, err error) {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	if len(ids) > maxChats {
		return nil, errTooManyFolderChats.With(maxChats)
	}
	for _, id := range ids {
		switch d, ok := user.Dialogs.Get(v, pb.DialogKey{Conversation: id}); {
		case !ok:
			return nil, errFolderChatNotFound
		case !d.Left:
			current = append(current, id)
		}
	}
	return current, nil
}

// without removes the unwanted IDs from ids, in place.
func without(ids []uint64, unwanted ...uint64) []uint64 {
	return slices.DeleteFunc(ids, func(id uint64) bool { return slices.Contains(unwanted, id) })
}
