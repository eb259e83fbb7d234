package server

import (
	"fmt"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"kith.example/gateway/adminapi"
	"kith.example/internal/legal"
	"kith.example/internal/monitor"
	"kith.example/storage/keyring"
)

var protectionSummaries = map[legal.Protection]string{
	legal.NotEncrypted: "Stored data is not encrypted. To encrypt it, restore a backup with kith restore --encrypt.",
	legal.KeyOnDisk:    "Stored data is encrypted, but the key is on the data disk. Backups and buckets are protected; a copy of the whole disk is not.",
	legal.KeyElsewhere: "Stored data is encrypted, and the key is not on the data disk.",
	legal.KeySplit:     "Stored data is encrypted, and neither the data disk nor a single key holder can unlock it.",
}

// encryptionHandlers returns the endpoints of `kith encryption`, keyed by path under /admin/.
func (o Operator) encryptionHandlers() map[string]adminapi.ConsoleHandler {
	return map[string]adminapi.ConsoleHandler{
		"encryption":        adminapi.JSONHandler(o.checkEncryption),
		"encryption/rotate": adminapi.JSONHandler(o.startRotation),
		"encryption/rewrap": adminapi.JSONHandler(o.rewrap),
	}
}

func (o Operator) checkEncryption(_ string, req adminapi.EncryptionRequest) (adminapi.EncryptionStatus, error) {
	if o.DB.Keys() != nil && (req.Probe || o.holders.lastProbe.Load() == nil) {
		o.probeHolders()
	}
	status, err := o.encryptionStatus()
	if err != nil || !req.CountFiles {
		return status, err
	}
	status.PlaintextFiles, status.PlaintextBytes, err = o.countPlaintextFiles()
	return status, err
}

// countPlaintextFiles scans the store, and updates the privacy text.
func (n *Node) countPlaintextFiles() (files, bytes uint64, err error) {
	if files, bytes, err = n.plaintextObjects(); err == nil {
		n.holders.plaintextFiles.Store(files > 0 && n.DB.Keys() != nil)
	}
	return files, bytes, err
}

// backupWarning returns the reasons why a new backup may be unprotected or impossible to restore, or "".
func (n *Node) backupWarning() string {
	warning := n.keyConfig().KeyReminder()
	for _, notice := range n.encryptionNotices() {
		warning += " " + notice.What + ". " + notice.Why
	}
	return strings.TrimSpace(warning)
}

func (n *Node) encryptionStatus() (adminapi.EncryptionStatus, error) {
	atRest := n.atRest()
	status := adminapi.EncryptionStatus{
		Protection: string(atRest.Protection), Summary: protectionSummaries[atRest.Protection], Threshold: atRest.Threshold,
		Holders: []adminapi.KeyHolder{}, Keys: []adminapi.DataKey{},
	}
	if n.DB.Keys() == nil {
		return status, nil
	}
	if atRest.PlaintextFiles {
		status.Summary += " This does not yet apply to some uploaded files."
	}
	if n.hasLeftoverKey() {
		status.Summary += " Move the previous key, " + n.Config.DefaultKeyFile() + ", off this disk."
	}
	if probe := n.holders.lastProbe.Load(); probe != nil {
		status.Holders = probe.holders
		status.Available = probe.available
		status.CheckedAt = probe.at
	}
	ids := n.DB.Keys().IDs()
	status.Rotating = len(ids) > 1
	status.KeyReminder = n.keyConfig().KeyReminder()
	if failure := n.rotation.failure.Load(); failure != nil {
		status.RotationError = *failure
	}
	sizes := map[string]map[keyring.ID]int64{}
	for name, store := range n.encryptedStores() {
		var err error
		if sizes[name], err = store.BytesByKey(); err != nil {
			return status, fmt.Errorf("measure the %s: %w", name, err)
		}
	}
	for i, id := range slices.Backward(ids) {
		status.Keys = append(status.Keys, adminapi.DataKey{
			ID: id.String(), Active: i == len(ids)-1, Store: sizes[mainStoreName][id], Index: sizes[indexStoreName][id], RaftLog: sizes[logStoreName][id],
		})
	}
	return status, nil
}

func (n *Node) encryptionNotices() (all []monitor.Notice) {
	add := func(what, why string) { all = append(all, monitor.Notice{What: what, Why: why, Page: "encryption"}) }
	if probe := n.holders.lastProbe.Load(); probe != nil {
		if probe.spare < 0 {
			add("Too few key holders are available", "The server would stay locked after a restart. Keep it running until you have "+
				"restored the holders, or replaced them with kith encryption rewrap.")
		}
		for _, h := range probe.holders {
			if h.IsFailing() {
				add("The key holder “"+h.Name+"” is unavailable", "Error: "+h.Error+".")
			}
		}
	}
	if n.holders.plaintextFiles.Load() {
		add("Some uploaded files are not encrypted", "They are also readable in backups. Run kith files check --encrypt.")
	}
	if n.holders.rewrapDue.Load() {
		add("The changed key holders are not in effect", "Run kith encryption rewrap before you restart the server.")
	}
	if failure := n.rotation.failure.Load(); failure != nil {
		add("The key rotation has not finished", "The server will retry it. Error: "+*failure+".")
	}
	return all
}

var (
	holderUpMetric = prometheus.NewDesc("kith_encryption_holder_up",
		"1 if the key holder returned its share at the last check. Offline holders are omitted.", []string{"holder"}, nil)
	spareHoldersMetric = prometheus.NewDesc("kith_encryption_spare_holders",
		"Available key holders minus the threshold. If it is negative, the server cannot restart.", nil, nil)
	dataKeysMetric = prometheus.NewDesc("kith_encryption_data_keys", "Data keys in the keyring: more than 1 during a rotation.", nil, nil)
)

// encryptionCollector reports the metrics of an encrypted node.
type encryptionCollector struct{ *Node }

// Describe implements prometheus.Collector.
func (encryptionCollector) Describe(out chan<- *prometheus.Desc) {
	out <- holderUpMetric
	out <- spareHoldersMetric
	out <- dataKeysMetric
}

// Collect implements prometheus.Collector.
func (c encryptionCollector) Collect(out chan<- prometheus.Metric) {
	out <- prometheus.MustNewConstMetric(dataKeysMetric, prometheus.GaugeValue, float64(len(c.DB.Keys().IDs())))
	probe := c.holders.lastProbe.Load()
	if probe == nil {
		return
	}
	out <- prometheus.MustNewConstMetric(spareHoldersMetric, prometheus.GaugeValue, float64(probe.spare))
	for _, h := range probe.holders {
		if h.IsFailing() {
			out <- prometheus.MustNewConstMetric(holderUpMetric, prometheus.GaugeValue, 0, h.Name)
		} else if !h.Offline {
			out <- prometheus.MustNewConstMetric(holderUpMetric, prometheus.GaugeValue, 1, h.Name)
		}
	}
}
