"""gradmill's fine-tuning recipe as an ordinary PyTorch script, on one thread.

usage: plain_finetuning.py DIR EPOCHS SIDE. Prints the time, without testing, and test accuracies.
"""

import copy
import json
import math
import sys
import time


def main(directory, epochs, side):
    start = time.monotonic()
    import timm.optim
    import torch
    from sklearn.linear_model import LogisticRegression
    from threadpoolctl import threadpool_limits
    from torch.utils.data import DataLoader
    from torchvision import transforms as t
    from torchvision.datasets import ImageFolder

    from gradmill._training.trainer import adapt_batch_norm

    torch.set_num_threads(1)
    threadpool_limits(1)
    torch.manual_seed(1)
    model = timm.create_model("resnet18.a1_in1k", pretrained=True, num_classes=10).eval()
    resize = t.Resize((side, side), t.InterpolationMode.BICUBIC)
    normalize = t.Normalize(model.pretrained_cfg["mean"], model.pretrained_cfg["std"])

    def batches(name, *augmentation):
        steps = t.Compose([resize, *augmentation, t.ToTensor(), normalize])
        return DataLoader(ImageFolder(f"{directory}/{name}", steps), 32, shuffle=bool(augmentation))

    @torch.no_grad()
    def accuracy(network, name):
        hits = [network.eval()(x).argmax(1) == y for x, y in batches(name)]
        return torch.cat(hits).float().mean().item()

    with torch.no_grad():
        rows = [(model.global_pool(model.forward_features(x)), y) for x, y in batches("train")]
        features, labels = map(torch.cat, zip(*rows, strict=True))
        head = LogisticRegression(C=10 / float(features.var(0).sum()), max_iter=300)
        head.fit(features, labels)
        model.fc.weight.copy_(torch.tensor(head.coef_))
        model.fc.bias.copy_(torch.tensor(head.intercept_))
    epoch_models = [(accuracy(model, "validation"), copy.deepcopy(model))]

    layers = [layer for layer in model.modules() if isinstance(layer, torch.nn.BatchNorm2d)]
    hooks = [layer.register_forward_pre_hook(adapt_batch_norm) for layer in layers]
    images = batches("train").dataset
    with torch.no_grad():
        model(torch.stack([images[n * len(images) // 64][0] for n in range(64)]))
    for hook in hooks:
        hook.remove()

    training = batches(
        "train", t.RandomApply([t.RandomResizedCrop(side, (0.7, 1))]), t.RandomHorizontalFlip()
    )
    optimizer = timm.optim.create_optimizer_v2(model, "adamw", lr=1e-3, weight_decay=0.05)

    def factor(step):
        position = (step + 0.5) / (epochs * len(training))
        return min(10 * position, (1 + math.cos(math.pi * position)) / 2)

    schedule = torch.optim.lr_scheduler.LambdaLR(optimizer, factor)
    for _ in range(epochs):
        model.train()
        for x, y in training:
            optimizer.zero_grad()
            torch.nn.functional.cross_entropy(model(x), y).backward()
            optimizer.step()
            schedule.step()
        epoch_models.append((accuracy(model, "validation"), copy.deepcopy(model)))
    result = {
        "seconds": time.monotonic() - start,
        "accuracy": accuracy(max(epoch_models, key=lambda entry: entry[0])[1], "test"),
        "frozen_accuracy": accuracy(epoch_models[0][1], "test"),
    }
    print(json.dumps(result))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]))
