package main

import (
	"archive/tar"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/deploy"
)

// image writes a container image for all architectures as an archive in OCI layout.
func (r *release) image() error {
	name := deploy.ReleasedImage + ":" + r.version
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	var docker tarball.Manifest
	for _, arch := range architectures {
		image, err := r.imageFor(arch)
		if err != nil {
			return err
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{
			Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: arch}},
		})
		tag := name
		if arch != architectures[0] {
			tag += "-" + arch
		}
		entry, err := dockerEntry(image, tag)
		if err != nil {
			return err
		}
		docker = append(docker, entry)
	}
	dir := filepath.Join(r.work, "image")
	path, err := layout.Write(dir, empty.Index)
	if err != nil {
		return err
	}
	// Podman reads the name from the first annotation, and Docker from the second.
	names := map[string]string{"org.opencontainers.image.ref.name": name, "io.containerd.image.name": name}
	if err := path.AppendIndex(index, layout.WithAnnotations(names)); err != nil {
		return err
	}
	list, err := json.Marshal(docker)
	if err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "manifest.json"), list, 0o644); err != nil {
		return err
	}
	return r.archive(dir, r.file("-image.tar"))
}

// dockerEntry returns an image's entry in manifest.json. Docker before version 29 reads only this file, and
// ignores architectures.
func dockerEntry(image v1.Image, tag string) (tarball.Descriptor, error) {
	manifest, err := image.Manifest()
	if err != nil {
		return tarball.Descriptor{}, err
	}
	blob := func(d v1.Descriptor) string { return "blobs/sha256/" + d.Digest.Hex }
	entry := tarball.Descriptor{Config: blob(manifest.Config), RepoTags: []string{tag}}
	for _, layer := range manifest.Layers {
		entry.Layers = append(entry.Layers, blob(layer))
	}
	return entry, nil
}

// imageFor returns the image for an architecture. It has one layer.
func (r *release) imageFor(arch string) (v1.Image, error) {
	layer, err := r.layer(arch)
	if err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err = mutate.Append(image, mutate.Addendum{
		Layer: layer, MediaType: types.OCILayer, History: v1.History{Created: v1.Time{Time: r.date}, CreatedBy: "make dist"},
	})
	if err != nil {
		return nil, err
	}
	file, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	file = file.DeepCopy()
	file.OS, file.Architecture, file.Created, file.Config = "linux", arch, v1.Time{Time: r.date}, r.containerConfig()
	return mutate.ConfigFile(image, file)
}

// containerConfig returns how containers run: as an unprivileged user. Only the data directory changes, so
// the rest can be read-only. It declares no volume, because each new container would get an empty, anonymous one.
func (r *release) containerConfig() v1.Config {
	user := strconv.Itoa(containerUser)
	return v1.Config{
		User:       user + ":" + user,
		Entrypoint: []string{"/usr/bin/ticketing"},
		Cmd:        []string{"serve", "--config", "/etc/ticketing/ticketing.toml"},
		Env: []string{
			"PATH=/usr/bin",
			"XDG_RUNTIME_DIR=" + dataDir, // for the socket that commands in the container use
			config.ContainerEnv + "=" + dataDir,
		},
		Healthcheck: &v1.HealthConfig{
			Test: []string{"CMD", "/usr/bin/ticketing", "status", "--alive"}, Interval: 10 * time.Second, Timeout: 5 * time.Second, Retries: 3,
		},
		Labels: map[string]string{
			"org.opencontainers.image.title": "Ticketing", "org.opencontainers.image.description": summary, "org.opencontainers.image.version": r.version,
			"org.opencontainers.image.source": homepage, "org.opencontainers.image.licenses": "Apache-2.0",
		},
	}
}

// archive writes a directory as a tar file whose bytes depend only on the contents.
func (r *release) archive(dir, path string) error {
	out, err := os.Create(path)
	if err != nil {
		return err
	}
	w := tar.NewWriter(out)
	err = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		data, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		if err := w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(data)), ModTime: r.date}); err != nil {
			return err
		}
		_, err = w.Write(data)
		return err
	})
	return errors.Join(err, w.Close(), out.Close())
}
