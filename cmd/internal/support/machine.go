package support

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"

	"github.com/ticketing-io/ticketing/admin/answer"
	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy/machine"
)

// MachineFiles returns the files about the server's machine. The command collects them itself, so that it
// also works if the server is down. Only for a server on another machine, it asks the server (Handler).
func MachineFiles(dataDir func(context.Context) string) []File {
	return []File{
		{Name: "log.txt", About: "the newest messages of the service", KeepEnd: true, Write: Log},
		{Name: "service.txt", About: "the state of the systemd unit", Write: Service},
		{Name: "machine.txt", About: "system, memory, load and clock", Write: machineAndBuild},
		{Name: "kernel.txt", About: "errors of the kernel, such as a failed disk or too little memory", KeepEnd: true, Write: KernelLog},
		{Name: "data.txt", About: "free disk space, and the files in the data directory", Write: func(ctx context.Context, to io.Writer) error {
			dir := dataDir(ctx)
			if dir == "" {
				_, err := io.WriteString(to, "The server has no data directory.\n")
				return err
			}
			return Data(ctx, to, dir)
		}},
	}
}

// machineAndBuild adds an appliance's build to Machine, because the program's version is the same in each rebuild.
func machineAndBuild(ctx context.Context, to io.Writer) error {
	if machine.Here() {
		build, _ := machine.Build()
		fmt.Fprintf(to, "appliance build: %s\n", cmp.Or(build, "unknown"))
		if update := machine.LastUpdate(); update != nil {
			fmt.Fprintf(to, "last update: %s %s\n", update.State, cmp.Or(update.Error, update.Build))
		}
	}
	return Machine(ctx, to)
}

// Path is the path of the files that Handler serves.
const Path = "/debug/support/"

// Handler serves the files about this machine, for a server whose machine has no other access.
func Handler(current func() *config.Config) http.Handler {
	mux := http.NewServeMux()
	for _, f := range MachineFiles(func(context.Context) string { return DataDir(current()) }) {
		mux.HandleFunc("GET "+Path+f.Name, func(w http.ResponseWriter, r *http.Request) {
			file, filter := collect(r.Context(), f, handlerTimeout), NewFilter(current())
			if file.Err != nil && len(file.Data) == 0 {
				reason := string(filter.Apply([]byte(file.Err.Error())))
				answer.Refuse(w, &answer.Problem{Status: http.StatusServiceUnavailable, Code: answer.Rejected, Message: reason})
				return
			}
			if file.Err != nil {
				file.Data = append(file.Data, "\nincomplete: "+file.Err.Error()+"\n"...)
			}
			w.Header().Set("Content-Type", "text/plain; charset=utf-8")
			w.Header().Set("Cache-Control", "no-store")
			_, _ = w.Write(filter.Apply(file.Data)) // an error means that the client has disconnected
		})
	}
	return mux
}

// DataDir returns the data directory of a server, or "" if it has none.
func DataDir(c *config.Config) string { return cmp.Or(c.Cluster.DataDir, c.DataDir) }
