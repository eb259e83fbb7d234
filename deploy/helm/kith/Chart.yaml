apiVersion: v2
name: kith
description: A Kith cluster behind gateways that autoscale
version: 0.2.0
kubeVersion: ">=1.30.0-0"
