package runner

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
	"kith.example/internal/backup"
	"kith.example/storage/keyring"
)

// The calls to other nodes. See control.proto.
var (
	reserveMethod    = transport.NewMethod(clusterpb.ControlClient.ReserveBackup, requestCodec, transport.EmptyCodec)
	checkpointMethod = transport.NewMethod(clusterpb.ControlClient.CheckpointBackup, requestCodec, transport.BoolCodec)
	uploadMethod     = transport.NewMethod(clusterpb.ControlClient.UploadBackup, requestCodec, uploadedCodec)
	releaseMethod    = transport.NewMethod(clusterpb.ControlClient.ReleaseBackup, requestCodec, transport.EmptyCodec)
)

var requestCodec = transport.Codec[setBackupRequest, *clusterpb.BackupRequest]{
	Encode: func(v setBackupRequest) *clusterpb.BackupRequest {
		return &clusterpb.BackupRequest{
			Coordinator: v.Coordinator,
			Shards:      clusterpb.ShardsToProto(v.Shards),
			Index:       v.Index,
			Backup:      infoToProto(v.Upload.Backup),
			Base:        infoToProto(v.Upload.Base),
		}
	},
	Decode: func(m *clusterpb.BackupRequest) setBackupRequest {
		return setBackupRequest{
			Coordinator: m.GetCoordinator(),
			Shards:      clusterpb.ShardsFromProto(m.GetShards()),
			Index:       m.GetIndex(),
			Upload:      backup.Upload{Backup: infoFromProto(m.Backup), Base: infoFromProto(m.Base)},
		}
	},
}

var uploadedCodec = transport.Codec[*backup.Set, *clusterpb.UploadBackupResponse]{
	Encode: func(v *backup.Set) *clusterpb.UploadBackupResponse {
		if v == nil {
			return &clusterpb.UploadBackupResponse{}
		}
		return &clusterpb.UploadBackupResponse{Set: setToProto(*v)}
	},
	Decode: func(m *clusterpb.UploadBackupResponse) *backup.Set {
		if m.Set == nil {
			return nil
		}
		return new(setFromProto(m.Set))
	},
}

func infoToProto(v backup.Info) *clusterpb.Backup {
	return &clusterpb.Backup{
		Name:        v.Name,
		At:          clusterpb.TimeToProto(v.At),
		Store:       v.Store,
		Named:       v.Named,
		Parts:       v.Parts,
		Bytes:       v.Bytes,
		TookMs:      v.TookMs,
		Damaged:     v.Damaged,
		LostFiles:   v.LostFiles,
		FilesInS3:   v.FilesInS3,
		History:     v.History,
		Revisions:   clusterpb.ConvertKeys[uint32](v.Revisions),
		Ancestors:   v.Ancestors,
		LogBytes:    v.LogBytes,
		Destination: clusterpb.Text(v.Destination),
		Node:        v.Node,
		Key:         uint32(v.Key),
		UploadId:    v.UploadID,
		Sets:        clusterpb.Map(v.Sets, setToProto),
		Location:    clusterpb.Text(v.Location),
	}
}

func infoFromProto(m *clusterpb.Backup) backup.Info {
	return backup.Info{
		Name:        m.GetName(),
		At:          clusterpb.TimeFromProto(m.GetAt()),
		Store:       m.GetStore(),
		Named:       m.GetNamed(),
		Parts:       m.GetParts(),
		Bytes:       m.GetBytes(),
		TookMs:      m.GetTookMs(),
		Damaged:     m.GetDamaged(),
		LostFiles:   m.GetLostFiles(),
		FilesInS3:   m.GetFilesInS3(),
		History:     m.GetHistory(),
		Revisions:   clusterpb.ConvertKeys[uint16](m.GetRevisions()),
		Ancestors:   m.GetAncestors(),
		LogBytes:    m.GetLogBytes(),
		Destination: m.GetDestination(),
		Node:        m.GetNode(),
		Key:         keyring.ID(m.GetKey()),
		UploadID:    m.GetUploadId(),
		Sets:        clusterpb.Map(m.GetSets(), setFromProto),
		Location:    m.GetLocation(),
	}
}

func setToProto(v backup.Set) *clusterpb.BackupSet {
	return &clusterpb.BackupSet{
		Shards:   clusterpb.ShardsToProto(v.Shards),
		Node:     v.Node,
		Files:    v.Files,
		Bytes:    v.Bytes,
		Uploaded: v.Uploaded,
		Index:    v.Index,
		Revision: v.Revision,
	}
}

func setFromProto(m *clusterpb.BackupSet) backup.Set {
	return backup.Set{
		Shards:   clusterpb.ShardsFromProto(m.GetShards()),
		Node:     m.GetNode(),
		Files:    m.GetFiles(),
		Bytes:    m.GetBytes(),
		Uploaded: m.GetUploaded(),
		Index:    m.GetIndex(),
		Revision: m.GetRevision(),
	}
}
