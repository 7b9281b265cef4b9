package deploy

import (
	"encoding/json"
	"fmt"

	"github.com/ticketing-io/ticketing/core/config"
	"github.com/ticketing-io/ticketing/core/wire"
	"github.com/ticketing-io/ticketing/deploy/bundle/volume"
)

// volumeFile is the volume from which an appliance configures itself.
const volumeFile = "appliance.iso"

// applianceFiles adds the files of a node that configure the operating system.
func (m *maker) applianceFiles(n *Node) error {
	if network := m.s.networkText(n); network != "" {
		m.out.put(nodeDir(n.ID)+"/"+volume.NetworkFile, modeOpen, []byte(network))
	}
	if len(m.s.TimeServers) > 0 || m.s.SyslogServer != "" {
		services, err := json.Marshal(volume.Services{Format: volume.ServicesFormat, TimeServers: m.s.TimeServers, SyslogServer: m.s.SyslogServer})
		if err != nil {
			return err
		}
		m.out.put(nodeDir(n.ID)+"/"+volume.ServicesFile, modeOpen, services)
	}
	return nil
}

// applianceVolume adds the volume of a node with its files.
func (m *maker) applianceVolume(n *Node, files []File) error {
	archive, err := tarOf(files)
	if err != nil {
		return fmt.Errorf("node %s: %w", n.ID, err)
	}
	m.out.put(nodeDir(n.ID)+"/"+volumeFile, modeSecret, volume.Image(archive))
	return nil
}

// appliance checks the settings that only an appliance has, and the ports that its firewall admits.
func (c *checker) appliance(i int) {
	n := &c.s.Nodes[i]
	at := func(field string) string { return fmt.Sprintf("node[%d].%s", i, field) }
	if !c.s.has(TargetAppliance) {
		if n.Address != "" || n.Gateway != "" || len(n.DNS) > 0 {
			c.fault(at("address"), "only the target %s configures the network: choose it, or remove address, gateway, dns and any prefix length", TargetAppliance)
		}
		return
	}
	if n.ClientPort != wire.DefaultPort || n.RaftPort != config.DefaultClusterPort || n.AdminPort != config.DefaultAdminPort {
		c.fault(at("client_port"), "the appliance's firewall admits only the ports %d, %d and %d: remove the ports", wire.DefaultPort, config.DefaultClusterPort, config.DefaultAdminPort)
	}
	c.nodeNetwork(i)
}

// applianceServices checks the time servers and the syslog server.
func (c *checker) applianceServices() {
	check := func(field string, err error) {
		if !c.s.has(TargetAppliance) {
			c.fault(field, "only the target %s configures the operating system: remove it", TargetAppliance)
		} else if err != nil {
			c.fault(field, "%v", err)
		}
	}
	for i, host := range c.s.TimeServers {
		check(fmt.Sprintf("time_servers[%d]", i), volume.CheckHost(host))
	}
	if c.s.SyslogServer != "" {
		_, err := volume.ParseSyslog(c.s.SyslogServer)
		check("syslog_server", err)
	}
}
