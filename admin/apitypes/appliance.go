package apitypes

import "time"

// ConfigureTime is the longest time in which an appliance applies a configuration.
const ConfigureTime = 2 * time.Minute

// UpdateTime is the longest time for the transfer of an update. It suits a connection with 2 Mbit/s.
const UpdateTime = 10 * time.Minute

// MaxUpdate is the size of the largest update in bytes. A slot of the appliance is smaller.
const MaxUpdate = 512 << 20

// Configured is the answer to a new configuration.
type Configured struct {
	Done        bool     `json:"done"`
	Changed     []string `json:"changed"`      // files of the node
	NeedRestart []string `json:"need_restart"` // settings that are stored, but not in effect yet
	// NeedInstall are the changed files that take effect only when the machine starts with the ISO attached.
	NeedInstall []string `json:"need_install,omitempty"`
	// Undone describes the changes that an outdated file has undone. The first one is the revision change.
	Undone []string `json:"undone,omitempty"`
}

// Backups are the daily backups of an appliance, newest first.
type Backups struct {
	Backups []Backup `json:"backups"`
}

// Backup is a stored snapshot.
type Backup struct {
	ID    string    `json:"id"` // the weekday
	Saved time.Time `json:"saved"`
	Bytes int64     `json:"bytes"`
}

// ApplianceState describes the machine of one node. Unknown fields are empty.
type ApplianceState struct {
	ID        string          `json:"id"` // empty without a bundle
	Version   string          `json:"version,omitempty"`
	Build     string          `json:"build,omitempty"`
	Built     time.Time       `json:"built,omitzero"`
	FreeBytes *uint64         `json:"free_bytes,omitempty"`
	DiskBytes uint64          `json:"disk_bytes,omitempty"`
	Clock     string          `json:"clock,omitempty"` // synchronized or unsynchronized
	Update    *UpdateProgress `json:"update,omitempty"`
	Restart   string          `json:"restart,omitempty"` // waiting for its turn, or failed
	Error     string          `json:"error,omitempty"`   // why the node's state is unknown
}

// UpdateProgress describes an update that an appliance has received, but doesn't run.
type UpdateProgress struct {
	State string `json:"state"`
	Build string `json:"build,omitempty"` // known once the update is installed
	Error string `json:"error,omitempty"` // with UpdateFailed
}

// The states of an UpdateProgress.
const (
	UpdateInstalling = "installing"
	UpdateWaiting    = "waiting"   // it starts with the next restart
	UpdateFailed     = "failed"    // it could not be installed
	UpdateFellBack   = "fell_back" // it didn't start, so the previous build is running again
)
