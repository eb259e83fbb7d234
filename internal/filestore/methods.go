package filestore

import (
	"kith.example/actors/cluster/clusterpb"
	"kith.example/actors/cluster/transport"
)

// The calls to other nodes. See control.proto.
var (
	moveMethod              = transport.NewMethod(clusterpb.ControlClient.MoveFiles, moveRequestCodec, moveProgressCodec)
	unfinishedUploadsMethod = transport.NewMethod(clusterpb.ControlClient.ListUnfinishedUploads, transport.ShardCodec, namesCodec)
	plaintextFilesMethod    = transport.NewMethod(clusterpb.ControlClient.CountPlaintextFiles, transport.ShardCodec, fileCountCodec)
)

var moveRequestCodec = transport.Codec[FileMoveRequest, *clusterpb.MoveFilesRequest]{
	Encode: func(v FileMoveRequest) *clusterpb.MoveFilesRequest {
		return &clusterpb.MoveFilesRequest{Node: v.Node, Start: v.Start}
	},
	Decode: func(m *clusterpb.MoveFilesRequest) FileMoveRequest {
		return FileMoveRequest{Node: m.GetNode(), Start: m.GetStart()}
	},
}

var moveProgressCodec = transport.Codec[FileMoveProgress, *clusterpb.MoveFilesResponse]{
	Encode: func(v FileMoveProgress) *clusterpb.MoveFilesResponse {
		return &clusterpb.MoveFilesResponse{
			Running: v.Running,
			Remains: v.Remains,
			Objects: v.Objects,
			Bytes:   v.Bytes,
			Error:   clusterpb.Text(v.Error),
			Damaged: clusterpb.Map(v.Damaged, clusterpb.Text),
		}
	},
	Decode: func(m *clusterpb.MoveFilesResponse) FileMoveProgress {
		return FileMoveProgress{
			Running: m.GetRunning(),
			Remains: m.GetRemains(),
			Objects: m.GetObjects(),
			Bytes:   m.GetBytes(),
			Error:   m.GetError(),
			Damaged: m.GetDamaged(),
		}
	},
}

var namesCodec = transport.Codec[[]string, *clusterpb.ObjectNames]{
	Encode: func(v []string) *clusterpb.ObjectNames {
		return &clusterpb.ObjectNames{Names: v}
	},
	Decode: func(m *clusterpb.ObjectNames) []string {
		return m.Names
	},
}

var fileCountCodec = transport.Codec[fileCount, *clusterpb.FileCount]{
	Encode: func(v fileCount) *clusterpb.FileCount {
		return &clusterpb.FileCount{Files: v.Files, Bytes: v.Bytes}
	},
	Decode: func(m *clusterpb.FileCount) fileCount {
		return fileCount{Files: m.GetFiles(), Bytes: m.GetBytes()}
	},
}
