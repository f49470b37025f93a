apiVersion: v2
name: gradmill
description: Reproducible machine learning on CPU clusters
type: application
version: 0.4.0
appVersion: 0.4.0
