apiVersion: v2
name: shop
description: A small chart with what operators' charts contain, for trying Helm on Pintle
version: 0.1.0
