package overlay

import (
	"maps"
	"slices"
	"strings"
)

// This file checks what a strategic merge patch does to the generated objects.

// Names in the generated pods.
const (
	nodeContainer    = "ticketing"
	backupContainer  = "backup"
	configVolume     = "config"
	credentialsMount = "/etc/ticketing-credentials"
	otlpVariable     = "OTEL_EXPORTER_OTLP_ENDPOINT"
)

func (c *checker) patch(t target, patch any) {
	spec := at(patch, "spec")
	if t.selects("StatefulSet", c.Name) {
		if at(patch, "$patch") == "delete" {
			c.report("Patch it instead", "deletes the generated StatefulSet, so no change of cluster.toml reaches the pods")
		}
		c.replicas(at(spec, "replicas"))
		c.nodes(at(spec, "template", "spec"))
	}
	if t.selects("CronJob", c.Name+"-backup") {
		c.pod(at(spec, "jobTemplate", "spec", "template", "spec"), backupContainer)
	}
	if t.selects("NetworkPolicy", c.Name) && asList(at(spec, "ingress")) != nil {
		c.ingress(asList(at(spec, "ingress")))
	}

	isService := func(name string) bool { return t.selects("Service", name) }
	switch {
	case isService(t.name) && slices.Contains(c.FormerServices, t.name):
		c.report("Give the patch to the new node's Service, or delete it", "patches the Service %s, whose node was removed", t.name)
	case slices.ContainsFunc(c.Services, isService):
		c.ports(at(spec, "ports"))
	}
}

// pod checks what the pods of the nodes and of the backups have in common.
func (c *checker) pod(spec any, container string) {
	patch := find(asList(at(spec, "containers")), "name", container)
	image := patch["image"]
	if image != nil && image != c.Image {
		c.report(chooseImage, "has a patch with the image %v, so the pods don't get that of cluster.toml, %s", image, c.Image)
	}
	if patch["$patch"] == "delete" {
		c.report("Patch it instead", "deletes the container %s, so no new image reaches the pods", container)
	}

	volume := find(asList(at(spec, "volumes")), "name", configVolume)
	for field, value := range volume {
		isOtherSource := field != "name" && field != "secret" && value != nil
		if isOtherSource {
			c.report(deletePart, "replaces the volume config, so new files and settings don't reach the pods")
		}
	}
	for _, field := range []string{"secretName", "items"} {
		if at(volume, "secret", field) != nil {
			c.report(deletePart, "patches %s of the volume config, so new files and settings don't reach the pods", field)
		}
	}
}

// nodes checks the pods of the nodes. It ignores sidecars.
func (c *checker) nodes(spec any) {
	c.pod(spec, nodeContainer)
	container := find(asList(at(spec, "containers")), "name", nodeContainer)
	c.ports(container["ports"])
	c.settings(container)

	if drops(container["volumeMounts"], "mountPath", credentialsMount) {
		c.report("Add your mounts one by one", "removes the mount %s, so a revoked token works until a restart", credentialsMount)
	}

	variable := find(asList(container["env"]), "name", otlpVariable)
	hasOtherValue := variable["valueFrom"] != nil || variable["value"] != nil && variable["value"] != c.OTLPEndpoint
	isOverridden := hasOtherValue || drops(container["env"], "name", otlpVariable)
	if isOverridden && c.OTLPEndpoint != "" {
		c.report(deletePart, "patches %s, so the pods don't get otlp_endpoint of cluster.toml", otlpVariable)
	}
}

// settings checks the variables and flags of the server, which outrank its file.
func (c *checker) settings(container mapping) {
	words := slices.Concat(asList(container["command"]), asList(container["args"]))
	for _, key := range c.Settings {
		isFlag := func(word any) bool { return strings.HasPrefix(asText(word)+"=", "--"+key.Flag+"=") }
		isOverridden := slices.ContainsFunc(words, isFlag) || find(asList(container["env"]), "name", key.Env) != nil
		if isOverridden {
			c.report("Delete it from one of the files", "sets --%s or %s, which outranks %s of cluster.toml", key.Flag, key.Env, key.Name)
		}
	}
}

func (c *checker) replicas(count any) {
	if count != nil && count != c.Replicas {
		c.report(deletePart, "sets %v replicas, but cluster.toml has %d nodes", count, c.Replicas)
	}
}

// ports checks where the ports of a container or a Service lead. For a service mesh, a name may have a prefix, as in tcp-client.
func (c *checker) ports(list any) {
	for _, port := range asList(list) {
		name := asText(at(port, "name"))
		wanted, isOurs := c.Ports[name[strings.LastIndex(name, "-")+1:]]
		number, isNumber := destination(port).(int)
		if isOurs && isNumber && number != wanted {
			c.report("Correct the number, or give the port another name", "leads the port %s to %d, but cluster.toml has %d", name, number, wanted)
		}
	}
}

// destination returns the number or the name of the pod's port.
func destination(port any) any {
	for _, field := range []string{"containerPort", "targetPort", "port"} {
		if at(port, field) != nil {
			return at(port, field)
		}
	}
	return nil
}

// ingress checks rules that replace those of the NetworkPolicy.
func (c *checker) ingress(rules []any) {
	rules = slices.DeleteFunc(slices.Clone(rules), isReplaceList)
	for _, port := range slices.Sorted(maps.Values(c.Ports)) {
		if !slices.ContainsFunc(rules, func(rule any) bool { return mayAdmit(rule, port) }) {
			c.report("Add that port to them, if only for the nodes' own pods",
				"replaces the NetworkPolicy's rules, and admits nobody to the port %d of cluster.toml", port)
		}
	}
}

// mayAdmit reports whether a rule of a NetworkPolicy can cover a port. One without ports, or with a named one, may cover any.
func mayAdmit(rule any, port int) bool {
	entries := asList(at(rule, "ports"))
	covers := func(entry any) bool {
		first, isNumber := at(entry, "port").(int)
		last, _ := at(entry, "endPort").(int)
		return !isNumber || first <= port && port <= max(first, last)
	}
	return len(entries) == 0 || slices.ContainsFunc(entries, covers)
}
