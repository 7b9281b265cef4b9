//go:build appliance

package appliance_test

import (
	"encoding/xml"
	"fmt"
)

// Patterns for the files of a build, for the shell and without their extension.
const (
	today         = `"$BUILD"/appliance/*-appliance`
	releasedImage = `"$BUILD"/appliance-released/*-appliance`
)

// hardware is a disk image, and what a hypervisor runs it on.
type hardware struct {
	image, format string
	card          string // qemu's name of the network card
	devices       string // qemu's options, which connect the drives "disk" and "cd"
}

// likeProxmox has virtio devices, and a channel for the guest agent.
func likeProxmox(build string) hardware {
	return hardware{build + ".qcow2", "qcow2", "virtio-net-pci", `-m 1024 -serial stdio \
		-device virtio-blk-pci,drive=disk,bootindex=0 -device ide-cd,drive=cd -chardev socket,id=agent,path=$name.agent,server=on,wait=off \
		-device virtio-serial-pci -device virtserialport,chardev=agent,name=org.qemu.guest_agent.0`}
}

// fromVHDX has its disk and CD on a SCSI controller, as in Hyper-V, whose own devices qemu can't emulate.
func fromVHDX() hardware {
	return hardware{today + ".vhdx", "vhdx", "e1000", `-m 1024 -serial stdio \
		-device virtio-scsi-pci -device scsi-hd,drive=disk,bootindex=0 -device scsi-cd,drive=cd`}
}

// fromOVA unpacks the OVA, and returns the devices that it declares, with one CPU.
func (s *story) fromOVA() hardware {
	s.t.Helper()
	var ovf struct {
		File struct {
			Name string `xml:"href,attr"`
		} `xml:"References>File"`
		Items []struct {
			InstanceID, ResourceType, ResourceSubType, VirtualQuantity, Parent, AddressOnParent string
		} `xml:"VirtualSystem>VirtualHardwareSection>Item"`
	}
	description := s.output("tar -xf " + today + ".ova; cat *.ovf")
	s.noError(xml.Unmarshal([]byte(description), &ovf))
	h := hardware{image: ovf.File.Name, format: "vmdk"}
	for _, item := range ovf.Items {
		bus := fmt.Sprintf("bus=item%s.%s", item.Parent, item.AddressOnParent)
		switch item.ResourceType + "/" + item.ResourceSubType {
		case "3/": // CPUs: emulating more than one is much slower
		case "4/":
			h.devices += " -m " + item.VirtualQuantity
		case "10/VmxNet3":
			h.card = "vmxnet3"
		case "15/":
			h.devices += " -device ide-cd,drive=cd," + bus
		case "17/":
			h.devices += " -device ide-hd,drive=disk,bootindex=0," + bus
		case "20/vmware.sata.ahci":
			h.devices += " -device ahci,id=item" + item.InstanceID
		default:
			s.t.Fatalf("the OVA declares a device that this test doesn't know: %+v", item)
		}
	}
	return h
}
